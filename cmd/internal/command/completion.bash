# Completion of troupe in bash. It needs nothing else, and evaluates nothing of what is typed.
__troupe_complete() {
    local rest=${COMP_LINE:0:COMP_POINT} word out directive candidate character cut='' i
    local -a words=()
    # bash has cut the line at : = and @ as well: what no blank parts is one word.
    for ((i = 0; i <= COMP_CWORD; i++)); do
        if [[ $i == 0 || $rest == [[:space:]]* ]]; then
            rest=${rest#"${rest%%[![:space:]]*}"}
            words+=('')
        fi
        word=${COMP_WORDS[i]}
        [[ $i == "$COMP_CWORD" ]] && word=$rest
        words[${#words[@]} - 1]+=$word
        rest=${rest#"$word"}
    done
    words=("${words[@]//[\"\'\\]/}")
    out=$("${words[0]/#\~/$HOME}" __completeNoDesc "${words[@]:1}" 2>/dev/null) || return
    directive=${out##*:}
    ((directive & 1)) && return
    ((directive & 2)) && compopt -o nospace 2>/dev/null
    ((directive & 4)) && compopt +o default 2>/dev/null
    word=${words[${#words[@]} - 1]}
    [[ $word == -*=* ]] && word=${word#*=}
    # bash replaces only what stands behind the last of these characters.
    for character in : = @; do
        candidate=${word%"${word##*"$character"}"}
        [[ $COMP_WORDBREAKS == *"$character"* && ${#candidate} -gt ${#cut} ]] && cut=$candidate
    done
    while IFS= read -r candidate; do
        case $candidate in
        '') ;;
        '_activeHelp_ '*) [[ $COMP_TYPE == 63 ]] && printf '\n%s' "${candidate#_activeHelp_ }" >&2 ;;
        "$word"*) COMPREPLY+=("${candidate#"$cut"}") ;;
        esac
    done <<<"${out%:*}"
}
complete -o default -F __troupe_complete troupe
