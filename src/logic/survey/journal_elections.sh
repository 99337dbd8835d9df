# A member logs many lines a second about peers that are gone, so look back much further.
journal -n 3000 -o short-unix --no-hostname |
  grep -E 'Msg(Pre)?Vote(Resp)? (for|from)|became (leader|candidate|follower)|(elected|lost) leader|stepped down|found conflict' |
  tail -n "$lines" | cut -c "-$max_bytes"
