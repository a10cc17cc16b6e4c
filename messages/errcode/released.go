package errcode

import "regexp"

// Releases up to 0.3 send no codes. They also match these phrases in the errors of this release, so do not reword those errors.

type phrase struct {
	code Code
	text *regexp.Regexp
}

var errorPhrases = []phrase{
	{UnknownCall, regexp.MustCompile(`^no handler for calls of the name `)},
	{NotJoined, regexp.MustCompile(`^it has not joined an ensemble yet$|^waiting (to|for|until) `)},
	{NotLeader, regexp.MustCompile(`^this server is not the leader`)},
	{NotMember, regexp.MustCompile(`^server \d+ is not a member$`)},
	{HTTPSOnly, regexp.MustCompile(`^this port accepts only HTTPS$`)},
	{NoSuchBackup, regexp.MustCompile(`has no backup named`)},
	{UnknownParameter, regexp.MustCompile(`has no parameter "|^cannot group clients by "path"`)},
	{AwaitsSessions, regexp.MustCompile(`the ensemble does not accept new sessions yet`)},
	{NoLeader, regexp.MustCompile(`not currently serving|has no leader|no quorum has confirmed that the backup`)},
}

var linkPhrases = []phrase{
	// A release without calls refuses a link to a member, a link to an unknown server, and a link from a server that has no id yet.
	{UnknownCall, regexp.MustCompile(`unknown purpose|looks for server 0,|a server without an id`)},
	{PortClosed, regexp.MustCompile(`connection refused|actively refused`)}, // the latter on Windows
}

// OfText returns the code for an error that a server has sent without one, or "".
func OfText(text string) Code { return match(errorPhrases, text) }

// OfLink returns the code for the reason why the link of a call has ended, or "".
func OfLink(reason string) Code { return match(linkPhrases, reason) }

func match(phrases []phrase, text string) Code {
	for _, p := range phrases {
		if p.text.MatchString(text) {
			return p.code
		}
	}
	return ""
}
