// Package jsoncall handles calls between members whose arguments and result are JSON documents. It is the counterpart of members.Ask.
package jsoncall
