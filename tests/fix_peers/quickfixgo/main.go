// A counterparty on quickfixgo, told what to send by tests/integration/test_fix_engines.py.
//
// It has the arguments and the lines of ../quickfixj/Peer.java.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/quickfixgo/quickfix"
	filestore "github.com/quickfixgo/quickfix/store/file"
)

type peer struct {
	passwords map[quickfix.SessionID]string
}

func say(session quickfix.SessionID, what string) {
	fmt.Println(session.BeginString, strings.ReplaceAll(what, "\x01", "|"))
}

func (p peer) OnCreate(session quickfix.SessionID) {}
func (p peer) OnLogon(session quickfix.SessionID)  { say(session, "on") }
func (p peer) OnLogout(session quickfix.SessionID) { say(session, "off") }

func (p peer) ToAdmin(message *quickfix.Message, session quickfix.SessionID) {
	if message.IsMsgTypeOf("A") {
		message.Body.SetString(554, p.passwords[session])
	}
	say(session, "out "+message.String())
}

func (p peer) ToApp(message *quickfix.Message, session quickfix.SessionID) error {
	say(session, "out "+message.String())
	return nil
}

func (p peer) FromAdmin(message *quickfix.Message, session quickfix.SessionID) quickfix.MessageRejectError {
	say(session, "in "+message.String())
	return nil
}

func (p peer) FromApp(message *quickfix.Message, session quickfix.SessionID) quickfix.MessageRejectError {
	say(session, "in "+message.String())
	return nil
}

func read(text string) *quickfix.Message {
	message := quickfix.NewMessage()
	sections := strings.Split(text, " + ")
	for _, field := range strings.Split(sections[0], "|") {
		tag, value := split(field)
		if tag == 35 || tag == 97 {
			message.Header.SetString(tag, value)
		} else {
			message.Body.SetString(tag, value)
		}
	}
	if len(sections) > 1 {
		message.Body.SetGroup(parties(sections[1:]))
	}
	return message
}

// Parties is the only repeating group that this peer sends.
func parties(entries []string) *quickfix.RepeatingGroup {
	group := quickfix.NewRepeatingGroup(453, quickfix.GroupTemplate{
		quickfix.GroupElement(448), quickfix.GroupElement(447), quickfix.GroupElement(452),
	})
	for _, entry := range entries {
		party := group.Add()
		for _, field := range strings.Split(entry, "|") {
			party.SetString(split(field))
		}
	}
	return group
}

func split(field string) (quickfix.Tag, string) {
	number, value, _ := strings.Cut(field, "=")
	tag, _ := strconv.Atoi(number)
	return quickfix.Tag(tag), value
}

func fail(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func main() {
	file, err := os.Open(os.Args[1])
	fail(err)
	settings, err := quickfix.ParseSettings(file)
	fail(err)
	passwords := map[quickfix.SessionID]string{}
	sessions := map[string]quickfix.SessionID{}
	for session, its := range settings.SessionSettings() {
		passwords[session], err = its.Setting("Password")
		fail(err)
		sessions[session.BeginString] = session
	}
	stores := quickfix.NewMemoryStoreFactory()
	if settings.GlobalSettings().HasSetting("FileStorePath") {
		stores = filestore.NewStoreFactory(settings)
	}
	initiator, err := quickfix.NewInitiator(
		peer{passwords}, stores, settings, quickfix.NewNullLogFactory())
	fail(err)
	if len(os.Args) > 2 && os.Args[2] == "replay" {
		for _, session := range sessions {
			fail(quickfix.SetNextTargetMsgSeqNum(session, 1))
		}
	}
	fail(initiator.Start())
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		begin, text, _ := strings.Cut(lines.Text(), " ")
		if text == "reset" {
			store, err := quickfix.GetMessageStore(sessions[begin])
			fail(err)
			fail(store.Reset())
		} else {
			fail(quickfix.SendToTarget(read(text), sessions[begin]))
		}
	}
	initiator.Stop()
}
