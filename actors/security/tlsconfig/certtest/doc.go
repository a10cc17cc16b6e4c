// Package certtest creates CAs, certificates and CRLs for tests, in memory and as files. Every certificate has a unique serial number.
package certtest
