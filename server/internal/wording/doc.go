// Package wording formats servers, addresses and long texts in the same way for all reports and errors.
package wording
