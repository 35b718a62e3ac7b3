/* One round of secure aggregation: consensus, a fast session with its fallback, restarts, charges and refunds.
 * docs/explanation/model-checking.md explains it. Two searches explore these actions, and replay.pml follows traces.
 *
 * One honest member is watched, with its journal, keys and ledger. The other honest members are counted, and sign
 * without contradicting themselves, which CONSISTENT shows of the watched one. Corrupt members have signed everything.
 * A statement that has left can arrive at any time or never, and a leader may propose anything.
 *
 * An action `x` has a guard `can_x`, and three arguments, of which it may ignore some. Throughout, `k` is a kind of
 * record, `i` an iteration, `v` a value and `s` a session. A Set has one bit for each element. */

/* Kinds of journal record. The first three are signed statements. */
#define VOTE 0
#define FINAL 1
#define SKIP 2
#define DECISION 3
#define BEGUN 4 /* the fast session */
#define CHARGE 5 /* for the vector in memory */

/* Sessions. Iteration 0 has two, and the full one is the fallback. */
#define FAST 0
#define full(i) ((i) + 1)
#define NO_SUM 30
#define iterationOf(s) ((s) == FAST -> 0 : (s) - 1)

/* The rules that can be weakened, one at a time. */
#define VOTE_TWICE 1
#define VOTE_UNCARRIED 2
#define FINAL_UNNOTARIZED 3
#define FINAL_AFTER_SKIP 4
#define SKIP_AFTER_FINAL 5
#define SMALL_QUORUM 6
#define SEND_BEFORE_DISK 7
#define SEED_WITH_VOTE 8
#define SEED_WITH_ANY_VALUE 9
#define SEED_WITH_LATER_FINAL 10
#define SMALL_SESSION 11
#define SHARES_BEFORE_DECISION 12
#define PAIR_KEYS_SURVIVE 13
#define RESTORED_KEYS_MASK 14
#define INPUT_BEFORE_DISK 15
#define ONE_CHARGE_A_ROUND 16
#define CHARGE_AFTER_RESTART 17
#define REFUND_AFTER_SKIP 18
#define REFUND_AFTER_FALLBACK 19
#define FALLBACK_KEEPS_NOISE 20
#define weak(rule) (weakened == rule)

/* ---- Settings, which are constant in a search or a trace ---- */

hidden byte members, tolerated, corrupt, sessionSize, sharesCharge, weakened, valueCount;
hidden byte sessionOf[VALUES];
hidden int fastValues, at;

#define quorum ((members + tolerated) / 2 + 1)
#define otherHonest (members - corrupt - 1)

inline readSettings() {
	c_code {
		scanf("%hhu %hhu %hhu %hhu", &members, &tolerated, &corrupt, &sessionSize);
		scanf("%hhu %hhu %hhu", &sharesCharge, &weakened, &valueCount);
		if (valueCount > VALUES) Uerror("too many values");
		for (at = fastValues = 0; at < valueCount; at++) {
			scanf("%hhu", &sessionOf[at]);
			if (sessionOf[at] == FAST) fastValues |= 1 << at;
		}
	}
}

/* ---- State ---- */

#define only(x) (1 << (x))
#define has(set, x) ((set) >> (x) & 1)
#define add(set, x) set = set | only(x)
#define below(i) (only(i) - 1)
#define atMostOne(set) (((set) & ((set) - 1)) == 0)

/* The round's pair keys. */
#define KEPT 0
#define TAKEN 1
#define LOST 2

typedef Round {
	/* The watched member's disk, and the record on its way there. */
	Set journal[6 * ITERATIONS];
	Set held; /* sessions whose keys are stored */
	Set refunded; /* iterations */
	bool isWriting;
	byte nextKind, nextIteration, nextValue;

	/* Its memory. */
	byte pairKeys;
	Set masked; /* sessions */

	/* What is public. */
	Set statements[3 * ITERATIONS];
	byte signatures[3 * ITERATIONS * VALUES], ballots[2 * ITERATIONS];
	Set certificates[3 * VALUES];
	Set decided, shared; /* values */
	byte otherSeeds, otherFastFinals;
	bool hasRevealed;

	/* History, for the properties. */
	Set usedKeys; /* sessions whose present keys have masked a vector */
	Set sharedIterations;
	byte fastCharges;
	bool contradicted, reusedMask, sentUnpaid, lackedNoise;

	bool isCalm /* corrupt members have stopped signing */
};
Round r;

#define stored(k, i) r.journal[(k) * ITERATIONS + (i)] /* values */
#define published(k, i) r.statements[(k) * ITERATIONS + (i)] /* values */
#define others(k, i, v) r.signatures[((k) * ITERATIONS + (i)) * VALUES + (v)]
#define cast(k, i) r.ballots[2 * (i) + ((k) != VOTE)] /* FINAL and SKIP use up the same ballot */
#define certified(k, v) r.certificates[(k) * VALUES + (v)] /* iterations */
#define decision stored(DECISION, 0)

/* ---- The journal: node/machineDriver.ts ---- */

#define writing(k, i, v) (r.isWriting && r.nextKind == k && r.nextIteration == i && r.nextValue == v)

inline setNext(isSet, k, i, v) {
	r.isWriting = isSet; r.nextKind = k; r.nextIteration = i; r.nextValue = v
}

inline publish(k, i, v) {
	add(published(k, i), v);
	r.contradicted = r.contradicted || !atMostOne(published(k, i)) || published(FINAL, i) && published(SKIP, i)
}

/* A durable statement counts as public, because any later message or certificate may carry it. */
#define can_sync(a, b, c) r.isWriting
inline sync(a, b, c) {
	add(stored(r.nextKind, r.nextIteration), r.nextValue);
	if
	:: r.nextKind <= SKIP -> publish(r.nextKind, r.nextIteration, r.nextValue)
	:: writing(CHARGE, 0, 0) && stored(BEGUN, 0) -> r.fastCharges++
	:: else
	fi;
	if
	:: r.nextKind == VOTE && iterationOf(sessionOf[r.nextValue]) == r.nextIteration -> add(r.held, sessionOf[r.nextValue])
	:: else
	fi;
	setNext(false, 0, 0, 0)
}

#define can_send(k, i, v) (has(stored(k, i), v) || weak(SEND_BEFORE_DISK) && writing(k, i, v))
inline send(k, i, v) { publish(k, i, v) }

/* The vector and all keys that are not stored are lost. */
inline forget(keepsCharge) {
	r.masked = 0;
	r.usedKeys = r.usedKeys & (r.held | only(FAST));
	for (at : 0 .. ITERATIONS - 1) { stored(CHARGE, at) = (keepsCharge -> stored(CHARGE, at) : 0) };
	setNext(false, 0, 0, 0)
}

/* In most jobs (CHG-6), the earlier charge also pays for the next vector. */
#define can_restart(a, b, c) true
inline restart(a, b, c) { forget(sharesCharge); r.pairKeys = LOST }

/* The round begins again from another result of the previous one: OpenRounds.suspend. */
#define can_rebuild(a, b, c) (!r.isWriting)
inline rebuild(a, b, c) {
	forget(false);
	r.pairKeys = (r.pairKeys == KEPT -> KEPT : LOST);
	stored(BEGUN, 0) = 0;
	r.fastCharges = 0
}

/* ---- Consensus: protocols/decision/rules.ts ---- */

#define unskipped(i) (below(i) & ~certified(SKIP, 0))
#define isFree(i) (unskipped(i) == 0)
/* Compares the highest bits: no unskipped iteration follows the value's last notarization. */
#define isCarried(i, v) ((certified(VOTE, v) & below(i)) > (unskipped(i) & ~certified(VOTE, v)))
#define exists(i, v) (sessionOf[v] == NO_SUM || iterationOf(sessionOf[v]) <= i)

#define isJustified(k, i, v) ( \
	k == VOTE && (isCarried(i, v) || (isFree(i) || weak(VOTE_UNCARRIED)) && exists(i, v)) || \
	k == FINAL && (has(certified(VOTE, v), i) || weak(FINAL_UNNOTARIZED)) || \
	k == SKIP)

#define isConsistent(k, i) ( \
	k == VOTE && (!stored(VOTE, i) || weak(VOTE_TWICE)) || \
	k == FINAL && !stored(FINAL, i) && (!stored(SKIP, i) || weak(FINAL_AFTER_SKIP)) || \
	k == SKIP && !stored(SKIP, i) && (!stored(FINAL, i) || weak(SKIP_AFTER_FINAL)))

#define can_sign(k, i, v) (!r.isWriting && !decision && isConsistent(k, i) && isJustified(k, i, v))
inline sign(k, i, v) { setNext(true, k, i, v) }

/* The values whose FINAL in iteration 0 lets a member reveal its seed. */
#define seedValues (weak(SEED_WITH_ANY_VALUE) -> ~0 : fastValues)

#define can_otherSigns(k, i, v) (cast(k, i) < otherHonest && isJustified(k, i, v))
inline otherSigns(k, i, v) {
	cast(k, i)++;
	others(k, i, v)++;
	r.otherFastFinals = r.otherFastFinals + (k == FINAL && i == 0 && has(seedValues, v))
}

/* A certificate reaches an honest member. */
#define signers(k, i, v) (has(published(k, i), v) + others(k, i, v) + (r.isCalm -> 0 : corrupt))
#define lacking(k, i, v) (quorum - weak(SMALL_QUORUM) - signers(k, i, v))
#define can_certify(k, i, v) (lacking(k, i, v) <= 0)
inline certify(k, i, v) {
	add(certified(k, v), i);
	r.decided = r.decided | (k == FINAL -> only(v) : 0)
}

#define can_decide(v, b, c) (!r.isWriting && !decision && has(r.decided, v))
inline decide(v, b, c) { setNext(true, DECISION, 0, v) }

/* ---- Inputs: sum/fastAttempt.ts, both contributor.ts, rounds/contribution.ts ---- */

#define isLargeEnough (sessionSize >= quorum || weak(SMALL_SESSION))
#define can_begin(a, b, c) (!r.isWriting && !decision && isLargeEnough && \
	(r.pairKeys == KEPT || r.pairKeys == LOST && weak(PAIR_KEYS_SURVIVE)))
inline begin(a, b, c) { r.pairKeys = TAKEN; setNext(true, BEGUN, 0, 0) }

#define isSpent(i) (i == 0 && stored(BEGUN, 0) && r.pairKeys == LOST && !weak(CHARGE_AFTER_RESTART))
#define can_charge(i, b, c) (!r.isWriting && isFree(i) && !stored(CHARGE, i) && !isSpent(i))
inline charge(i, b, c) { setNext(true, CHARGE, i, 0) }

#define isPaid(i) (stored(CHARGE, i) || \
	weak(INPUT_BEFORE_DISK) && writing(CHARGE, i, 0) || weak(ONE_CHARGE_A_ROUND) && stored(CHARGE, 0))
#define hasKeys(s) (s == FAST -> r.pairKeys == TAKEN && stored(BEGUN, 0) : !has(r.held, s) || weak(RESTORED_KEYS_MASK))
#define hasNoise(s, sizedFor) (sizedFor == 0 || s == FAST && sizedFor == sessionSize)

/* `sizedFor` is the number of members that reduced noise assumes, or 0 for a whole share. `isRepeat` tells whether the
 * keys have masked before. It restricts no search, but a trace must agree with the model about it. */
#define can_mask(s, sizedFor, isRepeat) (!has(r.masked, s) && !decision && hasKeys(s) && \
	isFree(iterationOf(s)) && isPaid(iterationOf(s)) && !isSpent(iterationOf(s)) && isRepeat == has(r.usedKeys, s) && \
	(hasNoise(s, sizedFor) || weak(FALLBACK_KEEPS_NOISE) && has(r.masked, FAST)))
inline mask(s, sizedFor, isRepeat) {
	r.reusedMask = r.reusedMask || has(r.usedKeys, s);
	r.lackedNoise = r.lackedNoise || !hasNoise(s, sizedFor);
	add(r.usedKeys, s);
	add(r.masked, s)
}

#define can_input(s, b, c) has(r.masked, s)
inline input(s, b, c) { r.sentUnpaid = r.sentUnpaid || !stored(CHARGE, iterationOf(s)) }

/* ---- Unmasking: fast/rules.ts, fast/unmasker.ts, participant/holder.ts ---- */

/* A member's own seed of the fast session, without a decision. */
#define can_seed(a, b, c) (isLargeEnough && (seedValues & (stored(FINAL, 0) | \
	(weak(SEED_WITH_VOTE) -> stored(VOTE, 0) : 0) | (weak(SEED_WITH_LATER_FINAL) -> stored(FINAL, 1) : 0))))
inline seed(a, b, c) { r.hasRevealed = true }

#define can_otherSeed(a, b, c) (isLargeEnough && r.otherSeeds < r.otherFastFinals)
inline otherSeed(a, b, c) { r.otherSeeds++ }

/* Any other secret of a sum. One is taken to open it. */
#define can_share(v, b, c) (sessionOf[v] != NO_SUM && (has(decision, v) || weak(SHARES_BEFORE_DECISION) && certified(VOTE, v)))
inline share(v, b, c) { add(r.shared, v); add(r.sharedIterations, iterationOf(sessionOf[v])) }

#define can_otherShares(v, b, c) (sessionOf[v] != NO_SUM && has(r.decided, v))
inline otherShares(v, b, c) { share(v, b, c) }

/* ---- Refunds: RoundCharges.settle. `v` is the member's decision ---- */

#define can_refund(i, v, c) (has(decision, v) && iterationOf(sessionOf[v]) != i || \
	weak(REFUND_AFTER_SKIP) && has(certified(SKIP, 0), i) || \
	weak(REFUND_AFTER_FALLBACK) && i == 0 && has(decision, v) && sessionOf[v] == full(0))
inline refund(i, v, c) { add(r.refunded, i) }

/* ---- Properties ---- */

/* The worst case: all corrupt members are in the fast session, and so is everyone that has revealed a seed. */
#define lackingSeeds (sessionSize - corrupt - r.otherSeeds - r.hasRevealed)
#define opensEarly (lackingSeeds <= 0)

#define ONE_VALUE 1
#define ONE_SUM 2
#define FRESH_MASKS 3
#define CHARGED_FIRST 4
#define SAFE_REFUNDS 5
#define SHARED_CHARGE 6
#define ENOUGH_NOISE 7
#define CONSISTENT 8
#define TERMINATES 9 /* in stepwise.pml */

#define PROPERTIES(require) \
	require(ONE_VALUE, atMostOne(r.decided)); \
	require(ONE_SUM, atMostOne(r.shared) && !(opensEarly && (r.shared & ~fastValues))); \
	require(FRESH_MASKS, !r.reusedMask); \
	require(CHARGED_FIRST, !r.sentUnpaid); \
	require(SAFE_REFUNDS, !(r.refunded & r.sharedIterations) && !(opensEarly && has(r.refunded, 0))); \
	require(SHARED_CHARGE, r.fastCharges <= 1); \
	require(ENOUGH_NOISE, !r.lackedNoise); \
	require(CONSISTENT, !r.contradicted)
