#include <etcdpp/base/completion.h>

#include <algorithm>
#include <cctype>

namespace etcdpp::base {

namespace {

/// A point of a command line: the words that lead to it (" lease grant"), its command, and all flags that are valid.
struct Place {
  std::string path;
  const CompletedCommand* command = nullptr;
  std::vector<const CompletedFlag*> flags;
};

void add_places(Place place, std::vector<Place>& places) {
  for (const CompletedFlag& flag : place.command->flags) place.flags.push_back(&flag);
  places.push_back(place);
  for (const CompletedCommand& child : place.command->children)
    add_places({place.path + " " + child.name, &child, place.flags}, places);
}

std::string words_of(const auto& items, const auto& word, std::string_view between = " ") {
  std::string out;
  for (const auto& item : items) out.append(out.empty() ? "" : between).append(word(item));
  return out;
}

std::string commands_at(const Place& place) {
  return words_of(place.command->children, [](const CompletedCommand& child) { return child.name; });
}

std::string flags_at(const Place& place) {
  return words_of(place.flags, [](const CompletedFlag* flag) { return flag->name; }) + " --help";
}

std::string values_of(const CompletedFlag& flag) {
  return words_of(flag.values, [](const std::string& value) { return value; });
}

/// The branch of the bash script for one command. After a flag with a list of values, it offers those values. Where it
/// offers nothing, bash completes file names.
std::string bash_case(const Place& place) {
  std::string values;
  for (const CompletedFlag* flag : place.flags) {
    if (flag->values.empty()) continue;
    values += "        " + flag->name + (flag->letter ? std::string("|-") + flag->letter : "");
    values += ") words=\"" + values_of(*flag) + "\" ;;\n";
  }
  return "    \"" + place.path + "\") words=\"" + commands_at(place) + "\" flags=\"" + flags_at(place) + "\"" +
         (values.empty() ? "" : "\n      case \"$before\" in\n" + values + "      esac") + " ;;\n";
}

std::string bash_script(const std::string& program, const std::vector<Place>& places) {
  std::string function = "_" + program;
  std::ranges::replace_if(function, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  return "# bash completion of " + program + "\n" + function +
         "() {\n"
         "  local cur=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} at=\"\" words=\"\" flags=\"\" i\n"
         "  for ((i = 1; i < COMP_CWORD; i++)); do\n"
         "    case \"$at ${COMP_WORDS[i]}\" in\n      " +
         words_of(
             places, [](const Place& place) { return '"' + place.path + '"'; }, "|") +
         ") at=\"$at ${COMP_WORDS[i]}\" ;;\n"
         "    esac\n"
         "  done\n"
         "  case \"$at\" in\n" +
         words_of(places, bash_case, "") +
         "  esac\n"
         "  case \"$cur\" in -*) words=$flags ;; esac\n"
         "  COMPREPLY=($(compgen -W \"$words\" -- \"$cur\"))\n"
         "}\n"
         "complete -o default -F " +
         function + " " + program + "\n";
}

std::string fish_quoted(std::string_view text) {
  std::string out = "'";
  for (const char c : text) {
    if (c == '\'' || c == '\\') out += '\\';
    out += c;
  }
  return out + "'";
}

std::string fish_flag(const CompletedFlag& flag) {
  std::string out = " -l " + flag.name.substr(2) + (flag.letter ? std::string(" -s ") + flag.letter : "");
  if (!flag.help.empty()) out += " -d " + fish_quoted(flag.help);
  if (flag.takes_path) return out + " -r -F";
  if (!flag.values.empty()) return out + " -x -a " + fish_quoted(values_of(flag));
  return flag.takes_value ? out + " -x" : out;
}

std::string fish_script(const std::string& program, const std::vector<Place>& places) {
  std::string out = "# fish completion of " + program + "\n";
  for (const Place& place : places) {
    std::string here = "true";
    for (const char c : place.path) here += c == ' ' ? "; and __fish_seen_subcommand_from " : std::string(1, c);
    const auto add = [&](const std::string& condition, const std::string& what) {
      out.append("complete -c ").append(program).append(" -n ").append(fish_quoted(condition)).append(what) += '\n';
    };
    for (const CompletedFlag& flag : place.command->flags) add(here, fish_flag(flag));
    here += "; and not __fish_seen_subcommand_from " + commands_at(place);
    for (const CompletedCommand& child : place.command->children)
      add(here, " -a " + child.name + " -d " + fish_quoted(child.summary));
  }
  return out;
}

/// PowerShell's manual describes Register-ArgumentCompleter. The word that is still being typed is no part of the path.
std::string powershell_script(const std::string& program, const std::vector<Place>& places) {
  const auto words = [](const Place& place) {
    return "    '" + place.path + "' = '" + commands_at(place) + " " + flags_at(place) + "'\n";
  };
  return "# powershell completion of " + program + "\nRegister-ArgumentCompleter -Native -CommandName '" + program +
         "' -ScriptBlock {\n"
         "  param($wordToComplete, $commandAst, $cursorPosition)\n"
         "  $words = @{\n" +
         words_of(places, words, "") +
         "  }\n"
         "  $path = ''\n"
         "  foreach ($element in ($commandAst.CommandElements | Select-Object -Skip 1)) {\n"
         "    $next = \"$path $element\"\n"
         "    if (\"$element\" -ne $wordToComplete -and $words.ContainsKey($next)) { $path = $next }\n"
         "  }\n"
         "  -split $words[$path] | Where-Object { $_ -like \"$wordToComplete*\" } | ForEach-Object {\n"
         "    [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_)\n"
         "  }\n"
         "}\n";
}

}  // namespace

std::string completion_script(std::string_view shell, const CompletedCommand& program) {
  std::vector<Place> places;
  add_places({"", &program, {}}, places);
  if (shell == "bash") return bash_script(program.name, places);
  // zsh can use completions for bash after this function is loaded.
  if (shell == "zsh") return "autoload -U +X bashcompinit && bashcompinit\n" + bash_script(program.name, places);
  if (shell == "fish") return fish_script(program.name, places);
  if (shell == "powershell") return powershell_script(program.name, places);
  return {};
}

}  // namespace etcdpp::base
