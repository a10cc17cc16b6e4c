// Package members lets any part of a server call the other members of its ensemble over dedicated links. An operator can therefore
// contact any member and get a response for the whole ensemble. A standalone server has one member, itself.
//
// Each call has a name, and one Handler is registered per name. A call has arguments and may have a body. The response is a byte stream,
// often one JSON document. The calling member authorizes its user, and the other members trust the calling member, as they do for forwarded
// client requests. CallLeader repeats a call across a change of leader, so it is only for calls that are safe to repeat.
//
// A handler runs only for current members, unless the table in access.go opens the call to other servers. The server id in a Hello is
// only a claim. Unless quorum TLS or SASL has authenticated the link, the called server therefore dials back to the address that the
// membership lists for that id, and the member there must confirm that it is making the call.
package members
