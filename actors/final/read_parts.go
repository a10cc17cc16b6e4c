package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// readParts decodes the parts of a multiRead one at a time, because a request can have a million of them.
type readParts struct {
	d      jute.Decoder
	keeper bool

	op   messages.OpCode
	q    jute.ListRequest // has the fields of every kind of part
	code messages.ErrCode // the reply to a malformed request, once next has returned false
}

func readPartsOf(r *messages.Request) readParts {
	return readParts{d: jute.NewDecoder(r.Body), keeper: r.Keeper}
}

// next decodes the next part and reports whether there is one.
func (p *readParts) next() bool {
	h := jute.DecodeMultiHeader(&p.d)
	switch p.op = h.Op; {
	case h.Done || p.d.Err() != nil:
	case p.op == messages.OpGetData, p.op == messages.OpGetChildren,
		p.keeper && (p.op == messages.OpExists || p.op == messages.OpGetChildren2):
		q := jute.DecodePathWatch(&p.d)
		p.q = jute.ListRequest{Path: q.Path, Watch: q.Watch}
	case p.keeper && p.op.IsKeeper() && !p.op.IsWrite():
		p.q = jute.DecodeListRequest(&p.d, p.op)
	default:
		p.code = messages.ErrMarshalling
	}
	if p.d.Err() != nil {
		p.code = malformedCode(p.d.Err())
	}
	return !h.Done && p.code == messages.ErrOK
}

// validateParts returns the error code of a malformed multiRead, or ErrOK.
func (rd *reader) validateParts(r *messages.Request) messages.ErrCode {
	p := readPartsOf(r)
	for p.next() {
		rd.pacer.pace(visitWork)
	}
	return p.code
}

// beginPart is called before each part of a multiRead. In a long read, it reserves space for any result that does not reserve its own.
func (enc *encoder) beginPart(c *connState, path []byte) {
	if enc.pacer.running != nil {
		enc.pacer.pace(partWork + len(path))
		enc.reserve(c, 2*lendAbove)
	}
}
