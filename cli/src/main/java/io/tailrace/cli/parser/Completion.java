// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Completion scripts for shells. They ask the cluster for the names of topics, groups and subjects. */
public final class Completion {

    private Completion() {}

    /** Returns the script for {@code bash}, {@code zsh} or {@code fish}. */
    public static String script(String shell, List<CommandSpec> specs, List<Option> common) {
        return switch (shell) {
            case "bash" -> bash(specs, common);
            // zsh can run bash completion functions.
            case "zsh" -> "autoload -U +X bashcompinit && bashcompinit\n" + bash(specs, common);
            case "fish" -> fish(specs, common);
            default ->
                throw new MisuseException("completion is available for bash, zsh and fish, not for '" + shell + "'");
        };
    }

    private static String bash(List<CommandSpec> specs, List<Option> common) {
        List<String> valued = common.stream()
                .filter(option -> option.value() != null)
                .flatMap(option -> option.names().stream())
                .toList();
        StringBuilder cases = new StringBuilder();
        for (String subject : subjects(specs)) {
            List<CommandSpec> mine =
                    specs.stream().filter(spec -> spec.first().equals(subject)).toList();
            Set<String> words = new LinkedHashSet<>();
            mine.forEach(spec -> words.add(spec.second()));
            mine.forEach(spec -> spec.options().forEach(option -> words.addAll(option.names())));
            words.remove("");
            cases.append("    ")
                    .append(subject)
                    .append(") words=\"")
                    .append(String.join(" ", words))
                    .append("\" ;;\n");
        }
        return """
                # For tailrace; load it with: source <(tailrace completion bash)
                _tailrace() {
                  local word=${COMP_WORDS[COMP_CWORD]} subject=${COMP_WORDS[1]} program=${COMP_WORDS[0]}
                  local words='' names='' line=${COMP_LINE:0:$COMP_POINT} typed previous='' name
                  local -a connection
                  connection=()
                  COMPREPLY=()
                  if [ "$COMP_CWORD" -eq 1 ]; then
                    COMPREPLY=($(compgen -W "SUBJECTS" -- "$word"))
                    return
                  fi
                  # The shell splits COMP_WORDS at the colon of an address, so the options come from the line.
                  while read -r typed; do
                    case $previous in VALUED) connection+=("$previous" "$typed") ;; esac
                    case $typed in --tls | JOINED) connection+=("$typed") ;; esac
                    previous=$typed
                  done < <(printf %s "${line% *}" | xargs -n 1 printf '%s\\n' 2> /dev/null)
                  case $subject in
                CASES  esac
                  case $subject in
                    topics | produce | consume | dead-letters | schedules) names=topics ;;
                    groups | views | schemas | profiles) names=$subject ;;
                  esac
                  case $previous in
                    -P | --profile) words='' names=profiles ;;
                    -g | --group) words='' names=groups ;;
                    -t | --topic) words='' names=topics ;;
                    --subject) words='' names=schemas ;;
                  esac
                  case $subject:$word in
                    start:-* | stop:-* | restore:-* | bench:-*)
                      words=$("$program" "$subject" --help 2> /dev/null | grep -oE -- '--[a-z][a-z-]*' | sort -u) ;;
                    *:-*) words="$words COMMON" names='' ;;
                  esac
                  COMPREPLY=($(compgen -W "$words" -- "$word"))
                  # Names are other people's text, which compgen would expand.
                  if [ -n "$names" ]; then
                    while IFS= read -r name; do
                      case $name in "$word"*) COMPREPLY+=("$(printf %q "$name")") ;; esac
                    done < <("$program" "$names" --names "${connection[@]}" < /dev/null 2> /dev/null)
                  fi
                  [ ${#COMPREPLY[@]} -gt 0 ] || COMPREPLY=($(compgen -f -- "$word"))
                }
                complete -F _tailrace tailrace
                """
                .replace("VALUED", String.join(" | ", valued))
                .replace(
                        "JOINED",
                        valued.stream()
                                .map(name -> name + (name.startsWith("--") ? "=*" : "?*"))
                                .collect(Collectors.joining(" | ")))
                .replace("SUBJECTS", "start stop restore bench " + String.join(" ", subjects(specs)) + " help version")
                .replace("CASES", cases)
                .replace("COMMON", common.stream().map(Option::name).collect(Collectors.joining(" ")));
    }

    private static String fish(List<CommandSpec> specs, List<Option> common) {
        StringBuilder script = new StringBuilder(
                "# For tailrace; load it with: tailrace completion fish | source\ncomplete -c tailrace -f\n");
        for (CommandSpec spec : specs) {
            String condition =
                    spec.second().isEmpty() ? "__fish_use_subcommand" : "__fish_seen_subcommand_from " + spec.first();
            String word = spec.second().isEmpty() ? spec.first() : spec.second();
            script.append("complete -c tailrace -n '%s' -a %s -d '%s'\n"
                    .formatted(condition, word, quoted(Help.firstSentence(spec))));
            spec.options()
                    .forEach(option -> script.append(fish("__fish_seen_subcommand_from " + spec.first(), option)));
        }
        common.forEach(option -> script.append(fish("true", option)));
        for (String subjects :
                List.of("topics produce consume dead-letters schedules", "groups", "views", "schemas", "profiles")) {
            script.append(
                    "complete -c tailrace -n '__fish_seen_subcommand_from %s' -a '(tailrace %s --names 2>/dev/null)'\n"
                            .formatted(subjects, subjects.replaceFirst(" .*", "")));
        }
        return script.append("complete -c tailrace -s P -l profile -x -a '(tailrace profiles --names 2>/dev/null)'\n")
                .toString();
    }

    private static String fish(String condition, Option option) {
        StringBuilder line = new StringBuilder("complete -c tailrace -n '" + condition + "'");
        for (String name : option.names()) {
            line.append(name.startsWith("--") ? " -l " + name.substring(2) : " -s " + name.substring(1));
        }
        return line.append(option.value() == null ? "" : " -r")
                .append(" -d '" + quoted(option.about()) + "'\n")
                .toString();
    }

    private static String quoted(String text) {
        return text.replace("'", "\\'");
    }

    private static Set<String> subjects(List<CommandSpec> specs) {
        return specs.stream().map(CommandSpec::first).collect(Collectors.toCollection(LinkedHashSet::new));
    }
}
