// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import static io.tailrace.cluster.config.BrokerSynonym.hours;
import static io.tailrace.cluster.config.BrokerSynonym.minutes;
import static io.tailrace.cluster.config.BrokerSynonym.same;
import static io.tailrace.cluster.config.RemoteStorageConfig.AS_RETENTION;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;
import static org.apache.kafka.common.config.TopicConfig.*;
import static org.apache.kafka.common.config.TopicConfig.MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG;

import io.tailrace.cluster.controller.scaling.WantedReplicas;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.LateSyncs;
import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.Recall;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.cluster.metadata.SystemTopics;
import io.tailrace.log.LogConfig;
import io.tailrace.log.LogConfig.Superseding;
import io.tailrace.log.TopicSettings;
import io.tailrace.protocol.schedule.SchedulePause;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.LambdaValidator;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;

/**
 * All settings of a topic, with Kafka's names and meanings.
 *
 * <p>{@link TopicSettings} defines the keys that the log uses. This class adds a few keys for other parts, and names the broker
 * key that supplies each default. {@link BrokerConfigKeys} derives those broker keys from here, so the two always agree.
 *
 * <p><b>Where Tailrace differs from Kafka.</b> {@code flush.messages} defaults to 1, not to "never": a batch counts
 * when it is on disk. A topic or a broker opts out by setting a larger number.
 */
public final class TopicConfigs {

    public static final String LEADER_THROTTLED_REPLICAS_CONFIG = "leader.replication.throttled.replicas";
    public static final String FOLLOWER_THROTTLED_REPLICAS_CONFIG = "follower.replication.throttled.replicas";

    /** The broker synonyms of each topic key, in order of precedence. The last one has the default. */
    private static final Map<String, List<BrokerSynonym>> SYNONYMS = Map.ofEntries(
            from(SEGMENT_BYTES_CONFIG, same("log.segment.bytes")),
            from(SEGMENT_MS_CONFIG, same("log.roll.ms"), hours("log.roll.hours")),
            from(SEGMENT_JITTER_MS_CONFIG, same("log.roll.jitter.ms"), hours("log.roll.jitter.hours")),
            from(SEGMENT_INDEX_BYTES_CONFIG, same("log.index.size.max.bytes")),
            from(INDEX_INTERVAL_BYTES_CONFIG, same("log.index.interval.bytes")),
            from(FLUSH_MESSAGES_INTERVAL_CONFIG, same("log.flush.interval.messages")),
            from(FLUSH_MS_CONFIG, same("log.flush.interval.ms"), same("log.flush.scheduler.interval.ms")),
            from(PREALLOCATE_CONFIG, same("log.preallocate")),
            from(FILE_DELETE_DELAY_MS_CONFIG, same("log.segment.delete.delay.ms")),
            from(CLEANUP_POLICY_CONFIG, same("log.cleanup.policy")),
            from(RETENTION_BYTES_CONFIG, same("log.retention.bytes")),
            from(
                    RETENTION_MS_CONFIG,
                    same("log.retention.ms"),
                    minutes("log.retention.minutes"),
                    hours("log.retention.hours")),
            from(DELETE_RETENTION_MS_CONFIG, same("log.cleaner.delete.retention.ms")),
            from(MIN_CLEANABLE_DIRTY_RATIO_CONFIG, same("log.cleaner.min.cleanable.ratio")),
            from(MIN_COMPACTION_LAG_MS_CONFIG, same("log.cleaner.min.compaction.lag.ms")),
            from(MAX_COMPACTION_LAG_MS_CONFIG, same("log.cleaner.max.compaction.lag.ms")),
            from(MAX_MESSAGE_BYTES_CONFIG, same("message.max.bytes")),
            from(MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG, same(MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG)),
            from(COMPRESSION_TYPE_CONFIG, same(COMPRESSION_TYPE_CONFIG)),
            from(COMPRESSION_GZIP_LEVEL_CONFIG, same(COMPRESSION_GZIP_LEVEL_CONFIG)),
            from(COMPRESSION_LZ4_LEVEL_CONFIG, same(COMPRESSION_LZ4_LEVEL_CONFIG)),
            from(COMPRESSION_ZSTD_LEVEL_CONFIG, same(COMPRESSION_ZSTD_LEVEL_CONFIG)),
            from(MESSAGE_TIMESTAMP_TYPE_CONFIG, same("log.message.timestamp.type")),
            from(MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG, same("log.message.timestamp.before.max.ms")),
            from(MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG, same("log.message.timestamp.after.max.ms")),
            from(MIN_IN_SYNC_REPLICAS_CONFIG, same(MIN_IN_SYNC_REPLICAS_CONFIG)),
            from(UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, same(UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG)),
            from(REMOTE_COPY_LAG_MS_CONFIG, same("log.remote.copy.lag.ms")),
            from(REMOTE_COPY_LAG_BYTES_CONFIG, same("log.remote.copy.lag.bytes")),
            from(LOCAL_LOG_RETENTION_MS_CONFIG, same("log.local.retention.ms")),
            from(LOCAL_LOG_RETENTION_BYTES_CONFIG, same("log.local.retention.bytes")));

    public static final ConfigSchema SCHEMA = schema();

    private TopicConfigs() {}

    /** Returns a copy of the definitions. */
    public static ConfigDef definition() {
        return SCHEMA.definition();
    }

    /**
     * Returns the effective log configuration of a topic: its overrides on top of the node's settings.
     *
     * @param layers the broker configuration of the node that hosts the log
     */
    public static LogConfig logConfig(ConfigLayers layers, Map<String, String> overrides) {
        Map<String, String> settings = new HashMap<>();
        for (ConfigKey key : TopicSettings.definition().configKeys().values()) {
            String value = layers.value(SCHEMA, key, overrides);
            if (value != null) {
                settings.put(key.name, value);
            }
        }
        if (!layers.isChosen(SCHEMA, RETENTION_MS_CONFIG, overrides)) {
            settings.remove(RETENTION_MS_CONFIG); // only the default counts from a record's arrival
        }
        LogConfig config = LogConfig.from(settings);
        return StreamTopics.isEnabled(overrides) ? forStreams(config, overrides) : config;
    }

    private static LogConfig forStreams(LogConfig config, Map<String, String> overrides) {
        if (config.compaction().compacts()) {
            // The empty record that closes a stream must not replace its last message.
            return config.withCompaction(Superseding.ALL_BUT_EMPTY);
        }
        boolean isTiered = RemoteImage.isEnabled(overrides);
        return StreamTopics.isVersion2(overrides) && !isTiered ? config.withCompaction(Superseding.TOMBSTONES) : config;
    }

    /**
     * Returns the effective log configuration of a topic on one node. Call it again for each new image.
     *
     * @param broker the keys that the node knows
     * @param statics the keys that the operator set in the node's properties
     */
    public static LogConfig logConfig(
            ClusterImage image, String topic, int nodeId, ConfigSchema broker, Map<String, String> statics) {
        return logConfig(ConfigLayers.of(image, nodeId, broker, statics), image.configs(ConfigTarget.topic(topic)));
    }

    private static Map.Entry<String, List<BrokerSynonym>> from(String name, BrokerSynonym... synonyms) {
        return Map.entry(name, List.of(synonyms));
    }

    private static ConfigSchema.Builder addReplicaKeys(ConfigSchema.Builder keys) {
        return keys.define(
                        LEADER_THROTTLED_REPLICAS_CONFIG,
                        LIST,
                        List.of(),
                        ThrottledReplicas.VALIDATOR,
                        "Replicas whose replication is throttled on the leader's side, as partition:node pairs; * is"
                                + " all of them.")
                .define(
                        FOLLOWER_THROTTLED_REPLICAS_CONFIG,
                        LIST,
                        List.of(),
                        ThrottledReplicas.VALIDATOR,
                        "Replicas whose replication is throttled on the follower's side, as partition:node pairs; * is"
                                + " all of them.")
                .defineInternal(
                        LeaderRacks.KEY,
                        LIST,
                        List.of(),
                        null,
                        "The racks in which the topic's leaders should be, in order of preference.")
                .defineInternal(
                        SystemTopics.PROTECTION_KEY,
                        BOOLEAN,
                        true,
                        null,
                        "Whether an internal topic refuses deletion, more partitions, and settings that expire its records. It has no effect on other topics.");
    }

    private static ConfigSchema.Builder addStreamKeys(ConfigSchema.Builder keys) {
        return keys.defineInternal(
                        StreamTopics.KEY,
                        BOOLEAN,
                        false,
                        null,
                        "Whether each key is a durable stream. The topic then accepts no other writes, and no more partitions.")
                .defineInternal(
                        StreamTopics.PUBLIC_KEY,
                        BOOLEAN,
                        false,
                        null,
                        "Whether anybody may read the topic's streams over HTTP without a login, and shared caches may store them.")
                .defineInternal(
                        StreamTopics.FEATURE,
                        STRING,
                        "1",
                        ConfigDef.ValidString.in("1", "2"),
                        "With 2, the offsets of a new stream identify it, and the records of deleted and expired streams are removed.");
    }

    private static ConfigSchema.Builder addViewKeys(ConfigSchema.Builder keys) {
        return keys.defineInternal(
                        ViewDefinition.SOURCE,
                        STRING,
                        null,
                        null,
                        "Makes a new topic a read-only view of the topic with this name. It cannot change.")
                .defineInternal(
                        ViewDefinition.COLUMNS,
                        LIST,
                        List.of(),
                        null,
                        "The columns that a view copies from each row of its source. Columns can be added, but not removed.")
                .defineInternal(
                        ViewDefinition.BY,
                        STRING,
                        null,
                        null,
                        "The column with the tenant of a view's row, which begins its key. It may be a path, such as address.depot."
                                + " A list of paths, or watchers.* for an array, gives a row several parties. It cannot change.")
                .defineInternal(
                        ViewDefinition.TYPES,
                        LIST,
                        List.of(),
                        null,
                        "The types by which filters and orders compare a view's columns, such as price:numeric."
                                + " For other columns, the view's leader adds the types that the source's schema declares.")
                .defineInternal(
                        ViewDefinition.CLAIM,
                        STRING,
                        null,
                        null,
                        "The claim of an OIDC token that names the tenants whose rows it may read at the gateway."
                                + " It may be a path, such as org.id, organization.*.id or groups[/tenants/*]."
                                + " With several paths in view.by, it lists ROLE=CLAIM.")
                .defineInternal(
                        ViewDefinition.GROUP,
                        STRING,
                        null,
                        null,
                        "The group that a token needs besides view.claim or view.members.")
                .defineInternal(
                        ViewDefinition.MEMBERS,
                        STRING,
                        null,
                        null,
                        "A second view, whose view.by is the user, that names the tenants whose rows an OIDC token may read"
                                + " at the gateway. Write VIEW:COLUMN if its column is not named as this view's view.by.")
                .defineInternal(
                        ViewDefinition.STAFF,
                        LIST,
                        List.of(),
                        null,
                        "The groups whose OIDC tokens may read all rows of a view at the gateway.")
                .defineInternal(
                        ViewDefinition.ACCEPT_INCOMPLETE,
                        BOOLEAN,
                        false,
                        null,
                        "Whether a view is built although its source has lost its first records.")
                .defineInternal(
                        ViewDefinition.ACCEPT_DEFAULT_TENANT,
                        BOOLEAN,
                        false,
                        null,
                        "Whether a view accepts a tenant that equals the default of a nullable column."
                                + " Set it only if the source's converter does not replace NULL with the default.")
                .defineInternal(
                        ViewDefinition.SKIP,
                        LIST,
                        List.of(),
                        null,
                        "The places in the source, as partition:offset, at which a halted view continues.");
    }

    private static ConfigSchema.Builder addScheduleKey(ConfigSchema.Builder keys) {
        return keys.defineInternal(
                        ScheduleTopics.KEY,
                        STRING,
                        null,
                        null,
                        "The topic in which each record appears at the time that its header deliver-at or deliver-after gives. Only a new topic can get this setting.")
                .defineInternal(
                        SchedulePause.KEY,
                        STRING,
                        SchedulePause.NONE.value(),
                        ConfigDef.CaseInsensitiveValidString.in(Arrays.stream(SchedulePause.values())
                                .map(SchedulePause::value)
                                .toArray(String[]::new)),
                        "Whether a scheduling topic holds back its due records. A restore sets the value restored, which pauses it too.");
    }

    private static ConfigSchema schema() {
        ConfigDef keys = NumberFormat.addTo(ValueFormat.addTo(SchemaSettings.addTo(TopicSettings.definition())));
        return addStreamKeys(addScheduleKey(addViewKeys(addReplicaKeys(ConfigSchema.builder(keys)))))
                .define(
                        ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG,
                        BOOLEAN,
                        false,
                        null,
                        "Whether share groups may write their dead letters here.")
                .define(
                        REMOTE_LOG_STORAGE_ENABLE_CONFIG,
                        BOOLEAN,
                        false,
                        null,
                        "Whether old segments move to the remote store. Needs remote.storage.to on all nodes.")
                .define(
                        REMOTE_LOG_COPY_DISABLE_CONFIG,
                        BOOLEAN,
                        false,
                        null,
                        "Whether a tiered topic stops uploading. Its records in the remote store stay readable.")
                .define(
                        REMOTE_LOG_DELETE_ON_DISABLE_CONFIG,
                        BOOLEAN,
                        false,
                        null,
                        "Must be true to disable remote.storage.enable, which deletes the records in the remote store.")
                .defineInternal(
                        Recall.KEY,
                        STRING,
                        "false",
                        ConfigDef.CaseInsensitiveValidString.in("true", "false", Recall.DONE),
                        "Whether a tiered topic returns to the nodes with all its records. Its tiering then ends.")
                .define(
                        REMOTE_COPY_LAG_MS_CONFIG,
                        LONG,
                        0L,
                        atLeast(-1),
                        "The age from which a segment of a tiered topic is uploaded. -1 means the same as local.retention.ms.")
                .define(
                        REMOTE_COPY_LAG_BYTES_CONFIG,
                        LONG,
                        -1L,
                        atLeast(-1),
                        "A segment of a tiered topic is also uploaded once this many bytes follow it. -1 means the same as local.retention.bytes.")
                .defineInternal(
                        LateSyncs.KEY,
                        BOOLEAN,
                        false,
                        null,
                        "Has no effect: all in-sync replicas sync a batch before it is committed.")
                .defineInternal(
                        WantedReplicas.KEY,
                        STRING,
                        null,
                        numberOfReplicas(),
                        "How many replicas the partitions of the topic have. Unless set, as many as it was created with.")
                .define(
                        LOCAL_LOG_RETENTION_MS_CONFIG,
                        LONG,
                        AS_RETENTION,
                        atLeast(AS_RETENTION),
                        "How long a tiered topic keeps uploaded segments on the nodes. -2 means the same as retention.ms.")
                .define(
                        LOCAL_LOG_RETENTION_BYTES_CONFIG,
                        LONG,
                        AS_RETENTION,
                        atLeast(AS_RETENTION),
                        "How many bytes of a tiered partition stay on each of its nodes. -2 means the same as retention.bytes.")
                .synonyms(SYNONYMS)
                .build();
    }

    private static Validator numberOfReplicas() {
        return LambdaValidator.with(
                (name, value) -> {
                    if (value != null && !WantedReplicas.isValid(value.toString())) {
                        throw new ConfigException(name, value, "must be a number of replicas, at least 1");
                    }
                },
                () -> "[1,...]");
    }
}
