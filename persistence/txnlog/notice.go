package txnlog

import (
	"fmt"

	"github.com/dustin/go-humanize/english"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// Notice reports something that recovery met and dealt with: the torn end of the
// log after a crash, or damage to what a snapshot holds as well. It belongs in the
// server's log as a warning.
type Notice struct {
	File   string // path of the segment
	Offset int64  // first byte that was, or will be, cut off
	Bytes  int64  // bytes from there to the last one that is not zero
	Intact int    // whole records among them; none had been acknowledged
	Reason string // what is wrong at Offset
	// Covered is not 0 if this is no torn end but damage that was passed over, because all that was in it is in the
	// snapshot of this zxid as well. Bytes then reach to the next whole record, and nothing is cut.
	Covered uint64
	// CutOff is true if zeros or the end of the file interrupt the record at Offset, as in a copy of a segment that was being written.
	CutOff bool
}

// String tells it in one line.
func (n Notice) String() string {
	if n.Covered != 0 {
		return fmt.Sprintf("%s: damaged at byte %d: %s; the snapshot at zxid %s contains the affected transactions, "+
			"so nothing is lost while it remains intact",
			n.File, n.Offset, n.Reason, messages.Zxid(n.Covered))
	}
	whole := "no intact records"
	if n.Intact > 0 {
		whole = fmt.Sprintf("%d intact %s", n.Intact, english.PluralWord(n.Intact, "record", ""))
	}
	return fmt.Sprintf("%s: incomplete write at byte %d (%s): truncating %d %s with %s; none of it was acknowledged",
		n.File, n.Offset, n.Reason, n.Bytes, english.PluralWord(int(n.Bytes), "byte", ""), whole)
}

// CutRemedy is what a person can do about damage in a log: the last resort is the command that gives up what lies
// behind a spot. It sets the bytes aside instead of destroying them.
func CutRemedy(file string, off int64) string {
	return "restore the file from a copy; in an ensemble, start the other members instead, from which this one then repairs itself" +
		"; as a last resort, discard the log from this offset, as the server's user, with: troupe log check --cut " +
		text.ShellWord(fmt.Sprintf("%s@%d", file, off))
}

// UnknownRemedy is CutRemedy for bytes that are whole but mean nothing to this release. A newer one has very likely written them, and
// then nothing need be given up.
func UnknownRemedy(file string, off int64) string {
	return "run the release of troupe that wrote the file; if that is not possible, " + CutRemedy(file, off)
}
