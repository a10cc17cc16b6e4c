// Package replyvalues locates the node values in encoded replies, and rewrites the output that contains them, for custom stages that
// replace values.
//
// The final stage reports each value while it encodes it, so no reply is parsed again. The offsets refer to the output as the final stage
// has sent it, which is therefore rewritten once, after the last stage. Bytes that an output shares with the tree or with other
// connections are never modified.
package replyvalues
