// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EncodedResponseTest {

    /** A finished response is dropped if its client leaves while it waits for an earlier one. */
    @ParameterizedTest
    @CsvSource({",true", ",false", "0,true", "0,false", "10,true", "10,false"})
    void aDroppedResponseReleasesItsBufferOnce(Integer recordBytes, boolean isFinished) {
        ByteBuf out = Unpooled.buffer().writeInt(1).retain();
        EncodedResponse response = new EncodedResponse(out, FileParts.sendfile());
        if (recordBytes != null) {
            response.insert(new Zeros(recordBytes));
        }
        out.writeInt(2);
        if (isFinished) {
            response.end(response.frameBytes());
        }

        response.release();

        assertThat(out.refCnt()).as("only the test's reference").isOne();
    }

    private record Zeros(int sizeInBytes) implements SlicedRecords {

        @Override
        public void writeTo(SliceSink sink) {
            sink.bytes(ByteBuffer.allocate(sizeInBytes));
        }

        @Override
        public void release() {}
    }
}
