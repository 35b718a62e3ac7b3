/**
 * Starting states for liveness tests, explored or random, from which consensus must terminate once messages
 * arrive.
 */
import {
	type Certificate,
	type DecisionState,
	type Kept,
	keyOf,
	type Statement,
} from "#protocols/decision/index.ts";
import type { Own } from "#protocols/decision/rules.ts";
import { seededRandomForTests } from "../seededRandom.ts";
import { type Calm, Contest, valueNamed } from "./contest.ts";
import { journalOf, statementsOf } from "./messageOrders.ts";

/** Pairs of the federation's size and its corruption threshold. */
const SHAPES = [
	[3, 0],
	[4, 0],
	[4, 1],
	[5, 1],
	[7, 1],
	[7, 2],
	[10, 2],
	[10, 3],
	[13, 4],
] as const;

/** Tallies the outcomes of runs after stabilization. */
export class Endings {
	runs = 0;
	undecided = 0;
	/**
	 * Runs that exceeded the liveness bound, which allows one spoiled iteration and one turn for each faulty
	 * leader.
	 */
	late = 0;
	/** The number of runs, indexed by how many iterations they took. */
	readonly iterations: number[] = [];

	add(contest: Contest, { decided, iterations }: Calm): void {
		const faulty = contest.corrupt.length + contest.honest.length - contest.up.length;
		this.runs++;
		if (!decided) this.undecided++;
		else if (iterations > faulty + 2) this.late++;
		this.iterations[iterations] = (this.iterations[iterations] ?? 0) + 1;
	}
}

/**
 * Returns a simulation after a random adversarial phase with message loss, duplication, restarts, crashes
 * before sending and corrupt members. As many members as a quorum can spare may fail permanently.
 */
export function randomSituation(seed: number): { readonly contest: Contest; readonly steps: number } {
	const random = seededRandomForTests(seed);
	const below = (limit: number) => Math.floor(random() * limit);
	const [members, corruption] = SHAPES[seed % SHAPES.length] as (typeof SHAPES)[number];
	const corrupt = Array.from({ length: corruption }, (_, i) => (seed + i * (1 + (seed % 2))) % members);
	const isDisliked = (value: Uint8Array) => [valueNamed("x"), valueNamed("y")].includes(value);
	const objects = (place: number, value: Uint8Array) => isDisliked(value) && (place + seed) % 2 === 0;
	const contest = new Contest({ members, corruption, corrupt: [...new Set(corrupt)], seed, objects });
	const quorum = Math.floor((members + corruption) / 2) + 1;
	for (const member of contest.honest.slice(0, members - quorum - contest.corrupt.length))
		member.down = below(2) === 0;
	return { contest, steps: contest.chaos(50 + below(1500), below(10)) };
}

export interface Explored {
	readonly members: number;
	readonly corrupt: number;
	/** A counter that varies the members' positions, and which of them are corrupt or have failed. */
	readonly turn: number;
}

/**
 * Starts a simulation from the honest members' states. If no member is corrupt, one fails permanently
 * instead.
 */
export function fromStates({ members, corrupt, turn }: Explored, states: readonly DecisionState[]): Contest {
	const places = Array.from({ length: corrupt }, (_, place) => place);
	const contest = new Contest({ members, corruption: corrupt, corrupt: places, seed: turn });
	const signed = new Map(
		contest.honest.map(({ key }, i) => [
			key.peer,
			new Set(statementsOf(states[i] as DecisionState).map(keyOf)),
		]),
	);
	for (const [i, member] of contest.honest.entries()) {
		const state = structuredClone(states[i] as DecisionState);
		// Worlds share equivalent states, so a state may hold signatures that were never made in this world.
		for (const tallies of state.heard.values())
			for (const [key, { signatures }] of tallies)
				for (const by of signatures.keys()) if (signed.get(by)?.has(key) === false) signatures.delete(by);
		contest.adopt(member, journalOf(state), state);
	}
	if (corrupt === 0) (contest.honest[turn % members] as (typeof contest.honest)[number]).down = true;
	return contest;
}

/**
 * Restarts every member with the minimum durable state: its own statements, and the notarizations of the
 * values that it finalized.
 * @param signed each honest member's statements, by iteration
 */
export function fromStatements(
	{ members, corrupt, turn }: Explored,
	signed: readonly (readonly Own[])[],
): Contest {
	const places = Array.from({ length: corrupt }, (_, i) => (turn + i) % members);
	const contest = new Contest({ members, corruption: corrupt, corrupt: places, seed: turn });
	const honest = contest.honest.map(
		(_, i, all) => all[(i + (turn >> 2)) % all.length] as (typeof all)[number],
	);
	const statements = signed.map((owns) =>
		owns.flatMap(({ vote, skip, final }, iteration): Statement[] => [
			...(vote === undefined ? [] : [{ kind: "vote" as const, iteration, value: valueNamed(vote) }]),
			...(skip ? [{ kind: "skip" as const, iteration }] : []),
			...(final === undefined ? [] : [{ kind: "final" as const, iteration, value: valueNamed(final) }]),
		]),
	);
	const journals = statements.map((own) => own.map((statement): Kept => ({ statement })));
	for (const [i, member] of honest.entries()) contest.adopt(member, journals[i] as Kept[]);
	for (const [i, member] of honest.entries()) {
		const notarizations = (statements[i] as Statement[]).flatMap((statement) =>
			statement.kind === "final"
				? [{ certificate: contest.forge({ ...statement, kind: "vote" }) as Certificate }]
				: [],
		);
		contest.adopt(member, [...notarizations, ...(journals[i] as Kept[])]);
	}
	if (corrupt === 0) (honest[turn % members] as (typeof honest)[number]).down = true;
	return contest;
}
