// Package codec implements `troupe codec`, which retires a codec that an ensemble has recorded.
package codec
