// Command gozk is the driver for go-zookeeper. server/tests/interop/deviations/libraries.py describes the protocol.
package main
