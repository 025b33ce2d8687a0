// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.log.LogSearch;
import io.tailrace.gateway.search.Match;
import io.tailrace.gateway.search.Range;
import io.tailrace.gateway.search.SearchPlan;
import io.tailrace.gateway.session.Chunk;
import io.tailrace.gateway.session.From;
import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.session.StartPoint;
import io.tailrace.gateway.session.SubscriptionEvent;
import io.tailrace.gateway.stream.SubscriptionHost;
import io.tailrace.gateway.stream.SubscriptionHost.Past;
import io.tailrace.gateway.wire.SearchScan;
import io.tailrace.gateway.wire.View;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens subscriptions that begin with the newest records. It searches backwards from the log's end at the time of the subscription. The
 * subscription continues at that end, so no record is missing or repeated.
 */
final class SubscriptionStart {

    /** The limits of the backward search. Older records are omitted after the time limit, as a key may be rare or absent. */
    private static final LogSearch.Bounds BOUNDS = new LogSearch.Bounds(TimeUnit.SECONDS.toNanos(3), 1 << 20);

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionStart.class);

    private final Shared shared;
    private final TopicImage topic;
    private final View view;

    private SubscriptionStart(Shared shared, TopicImage topic, View view) {
        this.shared = shared;
        this.topic = topic;
        this.view = view;
    }

    /** Opens a subscription with any kind of start. */
    static void open(
            Shared shared, TopicImage topic, List<Integer> partitions, View view, From from, SubscriptionHost host) {
        if (from instanceof From.Last last) {
            new SubscriptionStart(shared, topic, view).open(partitions, last.count(), host);
        } else {
            host.open(from.starts(topic.id(), partitions));
        }
    }

    /** Waits for memory for as long as the subscription stays open. */
    private void open(List<Integer> partitions, int count, SubscriptionHost host) {
        HttpMemory.ofThisProcess()
                .take(shared.context(), BOUNDS.heapBytes())
                .onSuccess(share -> extent(partitions)
                        .compose(ranges ->
                                search(ranges, count).onSuccess(found -> open(partitions, ranges, found, host)))
                        .onComplete(any -> share.close())
                        .onFailure(lost -> {
                            LOG.error("no history for a subscriber; topic={}", topic.name(), lost);
                            host.open(new From.Last(count).starts(topic.id(), partitions));
                        }))
                .onFailure(noRoom -> {
                    if (!host.isClosed()) {
                        open(partitions, count, host);
                    }
                });
    }

    /** Returns the ranges of committed records, omitting partitions that are unavailable. */
    private Future<List<Range>> extent(List<Integer> partitions) {
        List<Range> ranges = new ArrayList<>();
        List<Future<Void>> asked = partitions.stream()
                .map(partition -> offset(partition, new StartPoint.Earliest())
                        .compose(first -> offset(partition, new StartPoint.Latest())
                                .map(end -> {
                                    if (first >= 0 && end >= 0) {
                                        ranges.add(new Range(partition, first, end, Range.UNKNOWN));
                                    }
                                    return (Void) null;
                                })))
                .toList();
        return Future.all(asked).map(ranges);
    }

    private Future<Long> offset(int partition, StartPoint start) {
        return shared.loop()
                .reads()
                .locate(PartitionKey.of(topic, partition), start)
                .map(found -> found instanceof SubscriptionEvent.Located<Buffer> it
                        ? it.position().offset()
                        : -1L);
    }

    private Future<List<Match>> search(List<Range> ranges, int count) {
        SearchPlan plan = new SearchPlan(true, ranges, count, SearchResource.preferred(topic, view.filter()));
        return shared.loop()
                .search()
                .run(topic, plan, new SearchScan(view), count, BOUNDS)
                .map(answer -> answer.matches().stream()
                        .sorted(Comparator.comparingLong(Match::timestampMs)
                                .thenComparingInt(Match::partition)
                                .thenComparingLong(Match::offset))
                        .toList());
    }

    private void open(List<Integer> partitions, List<Range> ranges, List<Match> found, SubscriptionHost host) {
        Map<Integer, StartPoint> starts = new TreeMap<>();
        partitions.forEach(partition -> starts.put(partition, new StartPoint.Latest()));
        Map<Integer, Long> ends = new HashMap<>();
        for (Range range : ranges) {
            starts.put(range.partition(), new StartPoint.At(Position.at(range.until())));
            ends.put(range.partition(), range.until());
        }
        List<Past> past = new ArrayList<>();
        for (Match match : found.reversed()) {
            starts.put(match.partition(), new StartPoint.At(Position.at(match.offset())));
            Buffer body = match.json();
            if (body != null && !view.showsBatches()) {
                // After a partition's last match, no record up to the end matches this subscriber.
                Position next = Position.at(ends.getOrDefault(match.partition(), match.offset() + 1));
                Position at = Position.at(match.offset());
                ends.put(match.partition(), match.offset());
                past.add(new Past(match.partition(), new Chunk<>(at, next, 1, match.bytes(), body)));
            }
        }
        host.open(starts, past.reversed());
    }
}
