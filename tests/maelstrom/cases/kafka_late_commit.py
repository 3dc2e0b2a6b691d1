#!/usr/bin/env python3
# expected: valid with `-w kafka --node-count 2 --rate 100 --time-limit 2 --recovery-time 1`
# Node n0 has the logs; commits reach the other node 0.1 s later.
import json
import sys
import threading

logs, committed, printing = {}, {}, threading.Lock()


def send(src, dest, body):
    with printing:
        print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    message = json.loads(line)
    body, me, told = message["body"], message["dest"], {}
    kind = body["type"]
    if kind in ("send", "poll") and me != "n0":
        send(message["src"], "n0", body)
        continue
    if kind == "send":
        log = logs.setdefault(body["key"], [])
        told = {"offset": len(log)}
        log.append([len(log), body["msg"]])
    elif kind == "poll":
        told = {"msgs": {key: logs.get(key, [])[at:] for key, at in body["offsets"].items()}}
    elif kind in ("commit_offsets", "learn"):
        for key, at in body["offsets"].items():
            committed[key] = max(at, committed.get(key, 0))
        if kind == "learn":
            continue
        news = {"type": "learn", "offsets": body["offsets"]}
        threading.Timer(0.1, send, [me, "n1" if me == "n0" else "n0", news]).start()
    elif kind == "list_committed_offsets":
        told = {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}
    send(me, message["src"], {"type": kind + "_ok", "in_reply_to": body["msg_id"], **told})
