/**
 * Model checks the real consensus state machine over every order of messages, timeouts and restarts.
 *
 * In each state, any member may receive any proposal, any statement addressed to it or any existing
 * certificate, time out, or restart from its journal. None of these has to happen. This covers loss, delay,
 * reordering, duplication and crashes. Corrupt members lead first: they equivocate between two values and
 * sign whatever completes a certificate.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import {
	Decision,
	type DecisionMessage,
	type DecisionSink,
	type DecisionState,
	type Kept,
	keyOf,
	quorum,
	restoredState,
	type Statement,
	signStatement,
} from "#protocols/decision/index.ts";
import type { Rules } from "#protocols/decision/rules.ts";
import { certificateOf } from "#protocols/decision/statements.ts";
import { SLOT, simulatedKeys, valueNamed } from "./contest.ts";

export interface OrderSetting {
	readonly members: number;
	/** The number of corrupt members. They have the lowest indices. */
	readonly corrupt: number;
	/** The number of iterations that have a leader. Nothing is proposed after them. */
	readonly iterations: number;
	/** Whether members may restart, at any time and any number of times. */
	readonly restarts: boolean;
	readonly rules?: Rules;
}

export interface MessageOrders {
	readonly worlds: number;
	/** Whether the exploration was exhaustive. */
	readonly complete: boolean;
	/** The number of worlds in which some member has decided. */
	readonly decided: number;
	/** A world with two conflicting decisions, if one was found. */
	readonly violation: string | undefined;
}

/** The journal of a member in this state. */
export function journalOf({ own, notarized, skipped, decided }: DecisionState): Kept[] {
	const certificates = [...notarized.values(), ...skipped.values(), ...(decided ? [decided] : [])];
	return [
		...certificates.map((certificate) => ({ certificate })),
		...statementsOf({ own }).map((statement) => ({ statement })),
	];
}

/** Returns all statements that a member in this state has signed. */
export function statementsOf({ own }: Pick<DecisionState, "own">): Statement[] {
	return [...own].flatMap(([iteration, { vote, skip, final }]): Statement[] => [
		...(vote === undefined ? [] : [{ kind: "vote" as const, iteration, value: Buffer.from(vote, "hex") }]),
		...(skip ? [{ kind: "skip" as const, iteration }] : []),
		...(final === undefined ? [] : [{ kind: "final" as const, iteration, value: Buffer.from(final, "hex") }]),
	]);
}

/**
 * Returns a key that is equal for equivalent states. It ignores statements about matters that are already
 * certified or decided.
 */
function behaviourOf(state: DecisionState): string {
	const { own, notarized, skipped, heard, iteration, decided, paused } = state;
	const signed = [...own].sort(([a], [b]) => a - b);
	if (decided !== undefined) return JSON.stringify([signed, keyOf(decided.statement)]);
	const open = [...heard.values()].flatMap((tallies) =>
		[...tallies].flatMap(([key, { statement, signatures }]) => {
			const { kind, iteration: at } = statement;
			const isSettled = kind === "vote" ? notarized.has(at) : kind === "skip" && skipped.has(at);
			return isSettled ? [] : [`${key}:${[...signatures.keys()].sort().join()}`];
		}),
	);
	const proven = [...notarized.values(), ...skipped.values()].map(({ statement }) => keyOf(statement));
	return JSON.stringify([signed, proven.sort(), open.sort(), iteration, paused]);
}

const SILENT: DecisionSink = { persist: () => {}, send: () => {}, fault: () => {} };
const [PATIENCE, PAUSE, RESTART] = [-1, -2, -3];

interface Reached {
	readonly state: DecisionState;
	readonly signed: readonly number[];
	readonly decision: string | undefined;
	/** The state after each event that was tried. */
	readonly next: Map<number, number>;
}

/** Interns one member's states as numbers, because millions of worlds share a few states. */
class MemberStates {
	readonly #byBehaviour = new Map<string, number>();
	readonly #states: Reached[] = [];
	readonly #most: number;
	readonly #numberOf: (statement: Statement) => number;

	constructor(most: number, numberOf: (statement: Statement) => number) {
		this.#most = most;
		this.#numberOf = numberOf;
	}

	at(id: number): Reached {
		return this.#states[id] as Reached;
	}

	add(state: DecisionState): number {
		const behaviour = behaviourOf(state);
		const known = this.#byBehaviour.get(behaviour);
		if (known !== undefined) return known;
		const signed = statementsOf(state).map(this.#numberOf);
		const decided = state.decided?.statement;
		const decision = decided && "value" in decided ? toHex(decided.value) : undefined;
		const id = this.#states.push({ state, signed, decision, next: new Map() }) - 1;
		if (id >= this.#most) throw new Error("one member has too many states");
		this.#byBehaviour.set(behaviour, id);
		return id;
	}

	after(id: number, event: number, step: (state: DecisionState) => DecisionState): number {
		const { next, state } = this.at(id);
		const then = next.get(event) ?? this.add(step(state));
		next.set(event, then);
		return then;
	}
}

/**
 * Explores all reachable worlds. A world is the combined state of the honest members.
 * @param limit the maximum number of worlds
 * @param visit called with the honest members' states for one in every `each` worlds
 */
export function exploreOrders(
	setting: OrderSetting,
	limit: number,
	visit?: (states: readonly DecisionState[]) => void,
	each = 1,
): MessageOrders {
	const { members, corrupt, iterations, rules, restarts } = setting;
	const keys = simulatedKeys(members);
	const peers = keys.map(({ peer }) => peer);
	const electorate = { members: peers, corruption: corrupt };
	const q = quorum(electorate);
	const honest = keys.slice(corrupt);
	const leaderOf = (iteration: number) =>
		iteration < iterations ? (peers[iteration % members] as PeerId) : "nobody";
	const statements: Statement[] = [];
	const numbers = new Map<string, number>();
	const numberOf = (statement: Statement): number => {
		const key = keyOf(statement);
		const number = numbers.get(key) ?? statements.push(statement) - 1;
		numbers.set(key, number);
		return number;
	};
	const each52 = 2 ** Math.floor(52 / honest.length);
	const known = honest.map(() => new MemberStates(each52, numberOf));
	const pack = (world: readonly number[]) => world.reduceRight((sum, id) => sum * each52 + id, 0);

	const step = (index: number, event: (decision: Decision) => void) => (before: DecisionState) => {
		const self = honest[index] as (typeof honest)[number];
		const offer = () => valueNamed(`offer of ${corrupt + index}`);
		const decision = new Decision(
			{ self, slot: SLOT, electorate, leaderOf, isAcceptable: () => true, offer, rules },
			structuredClone(before),
		);
		event(decision);
		return decision.state;
	};
	const receive = (index: number, message: Partial<DecisionMessage>) =>
		step(index, (decision) => {
			const { iteration } = decision;
			const whole = { iteration, asks: false, statements: [], certificates: [], ...message };
			decision.receive(peers.find((peer) => peer !== honest[index]?.peer) as PeerId, whole, SILENT);
		});
	/**
	 * Whether a member receives a statement. Proposals go to all members, and other statements go to a leader.
	 */
	const isFor = (index: number, statement: Statement, by: number): boolean => {
		const { kind, iteration } = statement;
		const isProposal = kind === "vote" && leaderOf(iteration) === peers[by];
		const reader = leaderOf(kind === "skip" ? iteration + 1 : iteration);
		return corrupt + index !== by && (isProposal || reader === honest[index]?.peer);
	};
	const lies = Array.from({ length: Math.min(corrupt, iterations) }, (_, iteration) =>
		["x", "y"].map((value) => numberOf({ kind: "vote", iteration, value: valueNamed(value) })),
	);

	const first = pack(honest.map((self, index) => known[index]!.add(restoredState(self, SLOT, []))));
	const seen = new Set<number>([first]);
	const stack: number[] = [first];
	let [visited, decided] = [0, 0];
	let violation: string | undefined;
	while (stack.length > 0 && seen.size < limit && violation === undefined) {
		let rest = stack.pop() as number;
		const world = honest.map(() => {
			const id = rest % each52;
			rest = Math.floor(rest / each52);
			return id;
		});
		const states = world.map((id, index) => known[index]!.at(id));
		const decisions = new Set(states.flatMap(({ decision }) => decision ?? []));
		if (decisions.size > 0) decided++;
		if (decisions.size > 1) violation = states.map(({ state }) => behaviourOf(state)).join("\n");
		if (visited++ % each === 0) visit?.(states.map(({ state }) => state));
		/** The signers' indices, by statement. */
		const signers: number[][] = [];
		for (const [index, { signed }] of states.entries())
			for (const number of signed) signers[number] = [...(signers[number] ?? []), corrupt + index];
		for (const [index, id] of world.entries()) {
			const go = (event: number, next: (state: DecisionState) => DecisionState) => {
				const then = known[index]!.after(id, event, next);
				if (then === id) return;
				const key = pack(world.with(index, then));
				if (seen.has(key)) return;
				seen.add(key);
				stack.push(key);
			};
			const hear = (number: number, by: number) =>
				go(number * 100 + by, (state) => {
					const signed = signStatement(keys[by]!, SLOT, statements[number]!);
					return receive(index, { statements: [signed] })(state);
				});
			if (states[index]!.state.iteration < iterations) {
				go(
					PATIENCE,
					step(index, (decision) => decision.skip(SILENT)),
				);
				go(
					PAUSE,
					step(index, (decision) => decision.endPause(SILENT)),
				);
			}
			if (restarts) go(RESTART, (state) => restoredState(honest[index]!, SLOT, journalOf(state)));
			for (const [by, told] of lies.entries()) for (const number of told) hear(number, by);
			signers.forEach((all, number) => {
				const statement = statements[number]!;
				for (const by of all) if (isFor(index, statement, by)) hear(number, by);
				if (all.length + corrupt < q) return;
				go(number * 100 + 99, (state) => {
					const signing = [...keys.slice(0, corrupt), ...all.map((place) => keys[place]!)];
					const signatures = new Map(
						signing.map((key) => [key.peer, signStatement(key, SLOT, statement).signature]),
					);
					return receive(index, { certificates: [certificateOf(peers, statement, signatures)] })(state);
				});
			});
		}
	}
	return { worlds: seen.size, complete: stack.length === 0, decided, violation };
}
