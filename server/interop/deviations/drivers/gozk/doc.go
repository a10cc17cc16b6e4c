// Command gozk is the driver for go-zookeeper. server/interop/deviations/libraries.py describes the protocol.
package main
