// A counterparty on QuickFIX for C++, told what to send by tests/integration/test_fix_week.py.
//
// It has the arguments and the lines of ../quickfixj/Peer.java, but sends no repeating groups.
// The headers of QuickFIX 1.15 have exception specifications, so the program needs C++14.

#include <quickfix/Application.h>
#include <quickfix/FileStore.h>
#include <quickfix/Session.h>
#include <quickfix/SessionSettings.h>
#include <quickfix/SocketInitiator.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <mutex>
#include <sstream>
#include <string>

namespace {

void say(const FIX::SessionID& session, std::string what) {
    static std::mutex output;
    std::replace(what.begin(), what.end(), '\x01', '|');
    std::lock_guard<std::mutex> held(output);
    std::cout << session.getBeginString().getValue() << ' ' << what << std::endl;
}

class Peer : public FIX::Application {
public:
    explicit Peer(const FIX::SessionSettings& settings) : settings_(settings) {}

    void onCreate(const FIX::SessionID&) override {}
    void onLogon(const FIX::SessionID& session) override { say(session, "on"); }
    void onLogout(const FIX::SessionID& session) override { say(session, "off"); }

    void toAdmin(FIX::Message& message, const FIX::SessionID& session) override {
        if (message.getHeader().getField(35) == "A") {
            message.setField(554, settings_.get(session).getString("Password"));
        }
        say(session, "out " + message.toString());
    }

    void toApp(FIX::Message& message, const FIX::SessionID& session) noexcept override {
        say(session, "out " + message.toString());
    }

    void fromAdmin(const FIX::Message& message, const FIX::SessionID& session) noexcept override {
        say(session, "in " + message.toString());
    }

    void fromApp(const FIX::Message& message, const FIX::SessionID& session) noexcept override {
        say(session, "in " + message.toString());
    }

private:
    const FIX::SessionSettings& settings_;
};

FIX::Message parse(const std::string& text) {
    FIX::Message message;
    std::istringstream fields(text);
    for (std::string field; std::getline(fields, field, '|');) {
        const int tag = std::stoi(field);
        const std::string value = field.substr(field.find('=') + 1);
        if (tag == 35 || tag == 97) {
            message.getHeader().setField(tag, value);
        } else {
            message.setField(tag, value);
        }
    }
    return message;
}

}  // namespace

int main(int count, char** arguments) {
    std::cin.tie(nullptr);  // Reading would otherwise flush the output without its lock.
    FIX::SessionSettings settings(arguments[1]);
    Peer peer(settings);
    FIX::FileStoreFactory store(settings);
    FIX::SocketInitiator initiator(peer, store, settings);
    std::map<std::string, FIX::Session*> sessions;
    for (const FIX::SessionID& id : settings.getSessions()) {
        FIX::Session* session = FIX::Session::lookupSession(id);
        sessions[id.getBeginString().getValue()] = session;
        if (count > 2 && std::string(arguments[2]) == "replay") {
            session->setNextTargetMsgSeqNum(1);
        }
    }
    initiator.start();
    for (std::string begin, text; std::cin >> begin >> std::ws && std::getline(std::cin, text);) {
        FIX::Session* session = sessions.at(begin);
        if (text == "reset") {
            session->setNextSenderMsgSeqNum(1);
            session->setNextTargetMsgSeqNum(1);
        } else {
            FIX::Message message = parse(text);
            session->send(message);
        }
    }
    initiator.stop();
}
