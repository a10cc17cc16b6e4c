// Package members lets any part of a server call the other members of its ensemble over dedicated links. This allows whichever member
// an operator reaches to respond for the whole ensemble. A standalone server has one member, itself.
//
// A Handler handles the calls of one name. A call has arguments and may have a body. The response is a byte stream, often one JSON
// document. The calling member authorizes its user, and the other members trust it, as they do for forwarded client requests.
package members
