package mixed

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"slices"
	"strconv"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// gozkParticipant runs the commands of a participant with go-zookeeper, whose only recipe is a lock.
type gozkParticipant struct {
	conn *zk.Conn
	lock *zk.Lock
}

func (p *gozkParticipant) run(c []string) (_ string, err error) {
	switch c[0] {
	case "open":
		p.conn, _, err = zk.Connect([]string{c[2]}, sessionTimeout, zk.WithLogger(log.New(io.Discard, "", 0)))
	case "close":
		p.conn.Close()
	case "acquire":
		p.lock = zk.NewLock(p.conn, c[2], zk.WorldACL(zk.PermAll))
		err = p.lock.Lock()
	case "release":
		err = p.lock.Unlock()
	default:
		err = fmt.Errorf("unknown command %s", c[0])
	}
	return "", err
}

// recipesParticipant runs the commands of a participant with package recipes.
type recipesParticipant struct {
	conn    *client.Conn
	id      string
	kazoo   bool
	hold    *recipes.Hold
	rw      *recipes.RWMutex
	barrier *recipes.DoubleBarrier
	item    *recipes.Item
}

// details is the payload of a service instance, which is the class Details in Java.
type details struct {
	Class string `json:"@class"`
	Zone  string `json:"zone"`
}

// options returns the options for the participant's layout and for a variant of a recipe.
func (p *recipesParticipant) options(variant string) []recipes.Option {
	options := []recipes.Option{recipes.WithID(p.id)}
	if p.kazoo {
		options = append(options, recipes.WithKazooLayout())
	}
	switch variant {
	case "shared":
		options = append(options, recipes.WithSharedCount())
	case "simple":
		options = append(options, recipes.WithSimpleQueue())
	}
	return options
}

func (p *recipesParticipant) run(c []string) (_ string, err error) {
	ctx, options := context.Background(), p.options("")
	switch c[0] {
	case "open":
		p.kazoo, p.id = c[1] == goKazoo, c[3]
		p.conn, err = client.Dial(ctx, c[2], client.Options{Timeout: sessionTimeout})
	case "close":
		err = p.conn.Close()
	case "acquire":
		p.hold, err = p.acquire(ctx, c)
	case "release":
		err = p.hold.Release(ctx)
	case "downgrade":
		p.hold, err = p.rw.Downgrade(ctx, p.hold)
	case "set":
		err = recipes.NewBarrier(p.conn, c[1], options...).Set(ctx)
	case "remove":
		err = recipes.NewBarrier(p.conn, c[1], options...).Remove(ctx)
	case "wait":
		err = recipes.NewBarrier(p.conn, c[1], options...).Wait(ctx)
	case "enter":
		p.barrier = recipes.NewDoubleBarrier(p.conn, c[1], number(c[2]), options...)
		err = p.barrier.Enter(ctx)
	case "leave":
		err = p.barrier.Leave(ctx)
	case "put":
		err = recipes.NewQueue(p.conn, c[2], p.options(c[1])...).Put(ctx, []byte(c[3]))
	case "ack":
		err = p.item.Ack(ctx)
	case "join":
		data := []byte(c[2])
		if p.kazoo {
			data = nil
		}
		_, err = recipes.NewGroup(p.conn, c[1], options...).Join(ctx, p.id, data)
	case "register":
		instance := recipes.Instance{Name: c[2], ID: p.id, Address: "host.example", Port: number(c[3])}
		if instance.Payload, err = json.Marshal(details{"peer.Details", c[4]}); err == nil {
			_, err = recipes.RegisterInstance(ctx, p.conn, c[1], instance)
		}
	default:
		return p.query(ctx, c)
	}
	return "", err
}

func (p *recipesParticipant) acquire(ctx context.Context, c []string) (*recipes.Hold, error) {
	path, options := c[2], p.options("")
	p.rw = recipes.NewRWMutex(p.conn, path, options...)
	switch c[1] {
	case "mutex", "selector":
		return recipes.NewMutex(p.conn, path, options...).Lock(ctx)
	case "read":
		return p.rw.RLock(ctx)
	case "write":
		return p.rw.Lock(ctx)
	case "semaphore":
		return recipes.NewSemaphore(p.conn, path, number(c[3]), options...).Acquire(ctx)
	case "election":
		return recipes.NewElection(p.conn, path, options...).Campaign(ctx)
	}
	return nil, fmt.Errorf("unknown recipe %s", c[1])
}

func (p *recipesParticipant) query(ctx context.Context, c []string) (_ string, err error) {
	switch c[0] {
	case "leader":
		find := recipes.NewElection(p.conn, c[2], p.options("")...).Leader
		if c[1] == "selector" {
			find = recipes.NewMutex(p.conn, c[2], p.options("")...).Holder
		}
		leader, err := find(ctx)
		return leader.ID, err
	case "add":
		value, err := recipes.NewCounter(p.conn, c[2], p.options(c[1])...).Add(ctx, int64(number(c[3])))
		return strconv.FormatInt(value, 10), err
	case "take":
		if p.item, err = recipes.NewQueue(p.conn, c[2], p.options(c[1])...).Take(ctx); err != nil {
			return "", err
		}
		return string(p.item.Data), nil
	case "members":
		members, err := recipes.NewGroup(p.conn, c[1], p.options("")...).Members(ctx)
		var list []string
		for _, m := range members {
			list = append(list, m.ID+"="+string(m.Data))
		}
		return strings.Join(list, " "), err
	case "instances":
		return p.instances(ctx, c[1], c[2])
	}
	return "", fmt.Errorf("unknown command %s", c[0])
}

func (p *recipesParticipant) instances(ctx context.Context, base, name string) (string, error) {
	service, err := recipes.NewService(ctx, p.conn, base, name)
	if err != nil {
		return "", err
	}
	defer service.Close()
	var list []string
	for _, instance := range service.List().Instances {
		var payload details
		if err := json.Unmarshal(instance.Payload, &payload); err != nil {
			return "", err
		}
		list = append(list, strings.Join([]string{instance.ID, instance.HostPort(), payload.Zone, instance.Type}, ","))
	}
	slices.Sort(list)
	return strings.Join(list, " "), nil
}

// number parses an argument that a test has written as a constant.
func number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		panic(err)
	}
	return n
}
