/* Single-decree Paxos, the twin of paxos.py, for 3 or 4 acceptors: spin -DACCEPTORS=3 -a paxos.pml
 *
 * One process takes the steps of all devices, and each step is a d_step. So SPIN stores no program
 * counters and no intermediate states, and has exactly the states of the Python program.
 * Proposer p has the ballot p + 1, and at first that value too.
 */
#define MAJORITY (ACCEPTORS / 2 + 1)
#define PREPARE 1
#define PROMISE 2
#define ACCEPT 3
#define ACCEPTED 4

/* A FIFO channel in each direction between proposer p and acceptor a. */
chan to_acceptor[2 * ACCEPTORS] = [2] of {byte, byte};       /* kind, value */
chan to_proposer[2 * ACCEPTORS] = [2] of {byte, byte, byte}; /* kind, ballot, value */
#define LINK(p, a) (p * ACCEPTORS + a)

byte promised[ACCEPTORS], accepted_ballot[ACCEPTORS], accepted_value[ACCEPTORS];
byte highest_ballot[2], proposal[2], promises[2], accepts[2];
bit started[2 + ACCEPTORS];
hidden byte kind, ballot, value, i; /* used within one step, and no part of the state */

#define AGREEMENT (accepts[0] < MAJORITY || accepts[1] < MAJORITY || proposal[0] == proposal[1])

#define PROPOSER_STARTS(p) :: d_step { \
    !started[p]; started[p] = 1; proposal[p] = p + 1; \
    for (i : 0 .. ACCEPTORS - 1) { to_acceptor[LINK(p, i)] ! PREPARE, 0 }; \
    skip }

#define ACCEPTOR_RECEIVES(p, a) :: d_step { \
    started[2 + a] && nempty(to_acceptor[LINK(p, a)]); \
    to_acceptor[LINK(p, a)] ? kind, value; \
    if \
    :: kind == PREPARE && p + 1 > promised[a] -> \
        promised[a] = p + 1; \
        to_proposer[LINK(p, a)] ! PROMISE, accepted_ballot[a], accepted_value[a] \
    :: kind == ACCEPT && p + 1 >= promised[a] -> \
        promised[a] = p + 1; accepted_ballot[a] = p + 1; accepted_value[a] = value; \
        to_proposer[LINK(p, a)] ! ACCEPTED, 0, 0 \
    :: else \
    fi }

#define PROPOSER_RECEIVES(p, a) :: d_step { \
    to_proposer[LINK(p, a)] ? kind, ballot, value; \
    if \
    :: kind == PROMISE && promises[p] < MAJORITY -> \
        promises[p]++; \
        if \
        :: ballot > highest_ballot[p] -> highest_ballot[p] = ballot; proposal[p] = value \
        :: else \
        fi; \
        if \
        :: promises[p] == MAJORITY -> \
            for (i : 0 .. ACCEPTORS - 1) { to_acceptor[LINK(p, i)] ! ACCEPT, proposal[p] } \
        :: else \
        fi \
    :: kind == ACCEPTED -> accepts[p]++; assert(AGREEMENT) \
    :: else \
    fi; \
    skip }

#define STEPS_WITH_ACCEPTOR(a) \
    :: d_step { !started[2 + a]; started[2 + a] = 1 } \
    ACCEPTOR_RECEIVES(0, a) ACCEPTOR_RECEIVES(1, a) PROPOSER_RECEIVES(0, a) PROPOSER_RECEIVES(1, a)

active proctype devices() {
    do
    PROPOSER_STARTS(0)
    PROPOSER_STARTS(1)
    STEPS_WITH_ACCEPTOR(0)
    STEPS_WITH_ACCEPTOR(1)
    STEPS_WITH_ACCEPTOR(2)
#if ACCEPTORS > 3
    STEPS_WITH_ACCEPTOR(3)
#endif
    od
}
