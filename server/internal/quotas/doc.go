// Package quotas sets hard quotas, and reports how full they are.
//
// Quotas are stored below /zookeeper/quota in ZooKeeper's format, so the commands setquota, listquota and delquota work on the same nodes.
package quotas
