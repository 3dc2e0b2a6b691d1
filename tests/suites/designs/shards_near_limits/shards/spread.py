"""The richest gives to the poorest, until nobody has two shards more than another."""

import random


def spread(owners, groups):
    shards = {group: [] for group in groups}
    homeless = []
    for shard, owner in enumerate(owners):
        shards.get(owner, homeless).append(shard)
    names = list(shards)
    random.shuffle(names)
    for shard in homeless:
        shards[min(names, key=lambda name: len(shards[name]))].append(shard)
    while True:
        rich = max(names, key=lambda name: len(shards[name]))
        poor = min(names, key=lambda name: len(shards[name]))
        if len(shards[rich]) - len(shards[poor]) < 2:
            break
        shards[poor].append(shards[rich].pop())
    where = {shard: name for name, own in shards.items() for shard in own}
    return [where[shard] for shard in sorted(where)]
