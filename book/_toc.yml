# The pages, by subject. The build moves the main path's pages (autograder/base/main_path.py) to the front.
# The chapters that remain in these parts are the extras.
format: jb-book
root: intro
parts:
  - caption: Foundations
    chapters:
      - file: gossip_begin
      - file: why_distribute
      - file: puzzles
      - file: networks
      - file: asyncio
      - file: failure_models
  - caption: Batch processing
    chapters:
      - file: mapreduce
        sections:
          - file: mapreduce_lab
  - caption: A single server
    chapters:
      - file: linearizability
      - file: kv
        sections:
          - file: kv_lab
      - file: lock
        sections:
          - file: lock_lab
      - file: lease
        sections:
          - file: lease_lab
      - file: exactly_once
        sections:
          - file: exactly_once_lab
      - file: storage
        sections:
          - file: storage_lab
  - caption: Consensus and replication
    chapters:
      - file: primary_backup
      - file: raft
        sections:
          - file: raft_lab
      - file: raft_log
        sections:
          - file: raft_log_lab
      - file: raft_crashes
        sections:
          - file: raft_crashes_lab
      - file: raft_snapshots
        sections:
          - file: raft_snapshots_lab
      - file: paxos
      - file: replicated
        sections:
          - file: replicated_lab
      - file: production_raft
      - file: shards
        sections:
          - file: shards_lab
      - file: twopc
        sections:
          - file: twopc_lab
      - file: partitioning
      - file: byzantine
  - caption: Leaderless systems
    chapters:
      - file: order
      - file: gossip
      - file: gossip_cost
      - file: replicas
      - file: gossip_counters
      - file: cap
      - file: quorum
        sections:
          - file: quorum_lab
      - file: causal
      - file: gossip_log
      - file: isolation
      - file: gossip_transactions
  - caption: Real systems
    chapters:
      - file: streams
      - file: caches
      - file: overload
      - file: case_studies
      - file: spanner
      - file: testing
      - file: real_store
      - file: project
  - caption: Reference
    chapters:
      - file: working
        sections:
          - file: debugging_reference
      - file: after_passing
      - file: own_tests
      - file: problems
      - file: api_node
      - file: api_testing
        sections:
          - file: api_harnesses
      - file: api_checkers
      - file: api_notebook
      - file: cli_reference
      - file: checker
      - file: own_system
      - file: infrastructures
      - file: grpc
      - file: from_go
      - file: glossary
      - file: readings
  - caption: "For instructors: Getting started"
    chapters:
      - file: instructors
      - file: instructors_platforms
      - file: instructors_nbgrader
      - file: instructors_gradescope
  - caption: "For instructors: Grading"
    chapters:
      - file: instructors_weekly
      - file: instructors_collect
      - file: instructors_grading
      - file: instructors_feedback
      - file: instructors_deadlines
  - caption: "For instructors: Teaching"
    chapters:
      - file: syllabus
      - file: instructors_own_tests
      - file: instructors_own_lab
      - file: instructors_language_models
      - file: instructors_solutions
      - file: instructors_similarity
      - file: instructors_exams
      - file: instructors_checkoff
      - file: instructors_book
  - caption: "For instructors: Reference"
    chapters:
      - file: instructors_settings
      - file: instructors_cluster
      - file: promises
      - file: guarantees
