/**
 * Selects the contributors to an attempt at a round. This is a pure function of the job, the participants'
 * declared characteristics, the last certified beacon and the certified history. Every node computes it, so
 * the coordinator has no influence.
 *
 * Each further attempt selects a superset. A coordinator that lets attempts fail gets a larger set rather
 * than a different one, and a selection with too many absentees grows to include all participants.
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Characteristics, SelectionChoice } from "#src/jobs/keys/selectionChoice.ts";
import { invitedOf } from "./cohort.ts";
import type { SelectionHistory } from "./history.ts";
import { drawn, type PublicDraw, shuffled, uniformIntegers } from "./publicDraw.ts";

/** The loss that is assumed before a participant's first report, so that it gets selected. */
const MAX_LOSS = 254;
/** The utility bonus for each round without a report, and its cap. */
const BONUS_A_ROUND = 4;
const MAX_BONUS = 128;
/** Secure aggregation needs at least three shareholders. */
const MIN_ASKED = 3;
/** The minimum weight under `availability`, out of 1024, so that an absent participant can return. */
const MIN_RELIABILITY = 64;

export interface SelectionRule {
	readonly choice: SelectionChoice;
	/** Declared by each participant when it accepted the job. */
	readonly characteristics: ReadonlyMap<PeerId, Characteristics>;
	/** The fewest contributions whose sum may be revealed. At least this many are always selected. */
	readonly minimumSurvivors: number;
}

export interface SelectionRound extends PublicDraw {
	readonly attempt: number;
	/** The job's participants, sorted. */
	readonly members: readonly PeerId[];
	readonly history: SelectionHistory;
}

/** Returns the selected participants, sorted. */
export function selectParticipants(rule: SelectionRule, round: SelectionRound): PeerId[] {
	const { choice, minimumSurvivors } = rule;
	const { members, attempt } = round;
	const asked =
		choice.strategy === "poisson"
			? members.filter((peer) => drawn(round, peer, choice.probability)).length
			: invitedOf(choice);
	const wanted = Math.min(members.length, Math.max(asked, minimumSurvivors, MIN_ASKED) * (attempt + 1));
	return firstOf(rule, round, wanted).sort();
}

/** Returns a prefix of the strategy's order, so larger selections contain smaller ones. */
function firstOf(rule: SelectionRule, round: SelectionRound, wanted: number): PeerId[] {
	const { choice } = rule;
	const order = shuffled(round, round.members);
	switch (choice.strategy) {
		case "uniform":
		case "poisson":
			return order.slice(0, wanted);
		case "fair": {
			const asked = byPeer(round, ({ invited }) => invited);
			return order.sort((a, b) => asked(a) - asked(b)).slice(0, wanted);
		}
		case "weighted": {
			const least = Math.min(...Object.values(choice.weights));
			const weight = (peer: PeerId) => choice.weights[declaredBy(rule, peer) ?? ""] ?? least;
			return weightedDraw(round, round.members, weight, wanted);
		}
		case "availability": {
			const weight = byPeer(round, ({ reliability }) => Math.max(MIN_RELIABILITY, reliability));
			return weightedDraw(round, round.members, weight, wanted);
		}
		case "power_of_choice": {
			const candidates = order.slice(0, Math.max(choice.candidates, wanted));
			const loss = byPeer(round, ({ loss }) => loss ?? MAX_LOSS);
			const rest = order.slice(candidates.length);
			return [...candidates.sort((a, b) => loss(b) - loss(a)), ...rest].slice(0, wanted);
		}
		case "utility":
			return byUtility(round, order, choice.exploration, wanted);
		case "stratified":
			return stratified(rule, order, choice).slice(0, wanted);
	}
}

function byPeer(
	{ members, history }: SelectionRound,
	of: (record: SelectionHistory[number]) => number,
): (peer: PeerId) => number {
	const values = new Map(members.map((peer, index) => [peer, of(history[index]!)]));
	return (peer) => values.get(peer)!;
}

function declaredBy({ choice, characteristics }: SelectionRule, peer: PeerId): string | undefined {
	return "characteristic" in choice ? characteristics.get(peer)?.[choice.characteristic] : undefined;
}

/**
 * Selects part of the participants by their last reported loss plus a bonus for each round since (an integer
 * substitute for Oort's logarithmic bonus), and the rest uniformly. Lying about a loss secures a place in the
 * first part but does not affect the second.
 */
function byUtility(
	round: SelectionRound,
	order: readonly PeerId[],
	exploration: number,
	wanted: number,
): PeerId[] {
	const utility = byPeer(
		round,
		({ loss, lastSurvived }) =>
			(loss ?? MAX_LOSS) +
			Math.min(MAX_BONUS, BONUS_A_ROUND * (lastSurvived < 0 ? round.round : round.round - lastSurvived)),
	);
	const ranked = [...order].sort((a, b) => utility(b) - utility(a));
	// Choose one at a time, so that larger selections contain smaller ones.
	const chosen = new Set<PeerId>();
	let explored = 0;
	while (chosen.size < wanted) {
		const explores = explored < exploration * (chosen.size + 1);
		const next = (explores ? order : ranked).find((peer) => !chosen.has(peer))!;
		if (explores) explored++;
		chosen.add(next);
	}
	return [...chosen];
}

/** Samples without replacement, with probabilities proportional to the remaining weights. */
function weightedDraw(
	draw: PublicDraw,
	members: readonly PeerId[],
	weightOf: (peer: PeerId) => number,
	wanted: number,
): PeerId[] {
	const next = uniformIntegers(draw);
	const left = members.map((peer) => ({ peer, weight: weightOf(peer) }));
	let total = left.reduce((sum, { weight }) => sum + weight, 0);
	const chosen: PeerId[] = [];
	while (chosen.length < wanted) {
		let target = next(total);
		let index = 0;
		while (target >= left[index]!.weight) target -= left[index++]!.weight;
		const [one] = left.splice(index, 1);
		total -= one!.weight;
		chosen.push(one!.peer);
	}
	return chosen;
}

/**
 * Interleaves the strata in proportion to their sizes, so that every prefix has about the requested shares.
 * Participants in no stratum come last.
 */
function stratified(
	rule: SelectionRule,
	order: readonly PeerId[],
	{ strata }: Extract<SelectionChoice, { strategy: "stratified" }>,
): PeerId[] {
	const place = new Map<PeerId, number>();
	const taken = new Map<string, number>();
	for (const peer of order) {
		const value = declaredBy(rule, peer);
		const size = value === undefined ? undefined : strata[value];
		if (value === undefined || size === undefined) continue;
		const before = taken.get(value) ?? 0;
		taken.set(value, before + 1);
		// The k-th member of a stratum of size s is placed at the fraction (k - 1/2) / s of the whole order.
		place.set(peer, (2 * before + 1) / (2 * size));
	}
	const placeOf = (peer: PeerId) => place.get(peer) ?? Number.POSITIVE_INFINITY;
	return [...order].sort((a, b) => {
		const [one, other] = [placeOf(a), placeOf(b)];
		return one === other ? 0 : one - other;
	});
}
