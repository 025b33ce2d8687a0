// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tailrace.broker.peer.FormationMessages.FromLeader;
import io.tailrace.broker.peer.FormationMessages.Hello;
import io.tailrace.broker.peer.FormationMessages.Join;
import io.tailrace.broker.peer.FormationMessages.Reply;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Released nodes read and write these texts, so a field may only be added. */
class FormationMessagesTest {

    private static final PeerAddress ADDRESS = new PeerAddress("one", 9192);
    private static final Optional<NodeEndpoints> SENDER = Optional.of(new NodeEndpoints(1, ADDRESS, "b", true));
    private static final String HEAD = "{'nodeId':1,'address':'one:9192','bus':'b','tls':true,";

    @Test
    void aGreetingKeepsItsText() {
        Hello hello = new Hello(SENDER, "c", true, "d");
        Buffer text = json(HEAD + "'clusterId':'c','candidate':true,'directoryId':'d'}");

        assertThat(hello.encode()).isEqualTo(text);
        assertThat(Hello.decode(text)).isEqualTo(hello);
        assertThat(Hello.PROBE.encode()).isEqualTo(json("{}"));
    }

    @Test
    void aReplyKeepsItsText() {
        FromLeader fromLeader = new FromLeader(Optional.of(List.of(new PeerAddress("::1", 7))), 5, true);
        Reply reply = new Reply(SENDER, "c", "d", Optional.of("two:1"), true, 3, 2, Optional.of(ADDRESS), fromLeader);
        Buffer text = json(HEAD + "'directoryId':'d','duplicateOf':'two:1','consent':true,'founders':3,"
                + "'leaderAddress':'one:9192','peers':['[::1]:7'],'absentInTerm':5,'displaced':true,"
                + "'clusterId':'c','leaderId':2}");

        assertThat(reply.encode()).isEqualTo(text);
        assertThat(Reply.decode(text)).isEqualTo(reply);
    }

    @Test
    void aReplyOmitsWhatDoesNotApply() {
        Buffer text = json(HEAD + "'directoryId':'','consent':false,'founders':0,'clusterId':'','leaderId':-1}");

        assertThat(Reply.decode(text).encode()).isEqualTo(text);
        assertThat(Reply.ANONYMOUS.encode()).isEqualTo(json("{}"));
    }

    @Test
    void aJoinKeepsItsText() {
        Join join = new Join(1, "d", ADDRESS, "c", true);
        Buffer text = json("{'nodeId':1,'directoryId':'d','address':'one:9192','clusterId':'c','observes':true}");

        assertThat(join.encode()).isEqualTo(text);
        assertThat(Join.decode(text)).isEqualTo(join);
    }

    @Test
    void missingAndUnknownFieldsAreAccepted() {
        for (String text : List.of("", "{}", "{'later':[1]}")) {
            assertThat(Hello.decode(json(text))).isEqualTo(Hello.PROBE);
            assertThat(Reply.decode(json(text))).isEqualTo(Reply.ANONYMOUS);
        }
    }

    @Test
    void malformedMessagesAreRejected() {
        for (String text : List.of("{", "[]", "{'nodeId':1,'address':'one'}")) {
            assertThatIllegalArgumentException().isThrownBy(() -> Hello.decode(json(text)));
            assertThatIllegalArgumentException().isThrownBy(() -> Reply.decode(json(text)));
            assertThatIllegalArgumentException().isThrownBy(() -> Join.decode(json(text)));
        }
    }

    private static Buffer json(String text) {
        return Buffer.buffer(text.replace('\'', '"'));
    }
}
