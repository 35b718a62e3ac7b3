/** Parties in one process that carry out circuits with each other, and cheat where a test wants it. */
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { thresholdAmong } from "#crypto/mpc/fields/setKeys.ts";
import type { ProductRing } from "#crypto/mpc/products/encryptedProducts.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import { PartyHost, type Turn } from "#src/techniques/mpc/execution/host.ts";
import { type Exchange, openedFrom } from "#src/techniques/mpc/execution/openings.ts";
import { type Computed, Party, type SharedVector } from "#src/techniques/mpc/execution/party.ts";
import { areSquares } from "#src/techniques/mpc/execution/squares.ts";
import { readResult } from "#src/techniques/mpc/result.ts";

type Inputs = readonly Readonly<Record<string, Float64Array>>[];

export interface Together {
	readonly threshold?: number;
	/** Replaces what a party sends in a round; messages by receiver. */
	readonly tamper?: (round: number, from: number, messages: readonly Uint8Array[]) => readonly Uint8Array[];
	/** Of two parties: see `ringFor`. */
	readonly ring?: ProductRing | undefined;
	readonly onRound?: (phase: "prepare" | "compute", bytes: number) => void;
}

/** Drives everybody's part of an exchange, in rounds. @throws what any party throws */
function together<Result>(
	exchanges: readonly Exchange<Result>[],
	tamper: NonNullable<Together["tamper"]> = (_, __, messages) => messages,
	onRound: (bytes: number) => void = () => {},
): Result[] {
	let steps = exchanges.map((exchange) => exchange.next());
	for (let round = 0; steps.some(({ done }) => !done); round++) {
		const sent = steps.map(({ value }, from) => tamper(round, from, value as readonly Uint8Array[]));
		onRound((sent[0] ?? []).reduce((sum, { length }, to) => sum + (to === 0 ? 0 : length), 0));
		steps = exchanges.map((exchange, to) =>
			exchange.next(sent.map((messages) => messages[to] as Uint8Array)),
		);
	}
	return steps.map(({ value }) => value as Result);
}

/** @returns what every party holds at the end */
export function computeTogether(circuit: Circuit, inputs: Inputs, options: Together = {}): Computed[] {
	const { threshold = thresholdAmong(circuit.parties), tamper, ring, onRound } = options;
	const context = randomBytes(32);
	const parties = Array.from(
		{ length: circuit.parties },
		(_, party) => new Party({ circuit, party, threshold, context, ring }),
	);
	let rounds = 0;
	const counted: Together["tamper"] = (_, from, messages) => {
		const changed = tamper?.(rounds, from, messages) ?? messages;
		if (from === parties.length - 1) rounds++;
		return changed;
	};
	together(
		parties.map((party) => party.prepare()),
		counted,
		(bytes) => onRound?.("prepare", bytes),
	);
	return together(
		parties.map((party, i) => party.compute(inputs[i] ?? {})),
		counted,
		(bytes) => onRound?.("compute", bytes),
	);
}

/** What the circuit opens, as signed integers by name. */
export function opened(circuit: Circuit, inputs: Inputs, options: Together = {}): Record<string, bigint[]> {
	const { threshold = thresholdAmong(circuit.parties) } = options;
	const field = FIELDS[circuit.field];
	const outputs = computeTogether(circuit, inputs, options).map((computed) => computed.outputs);
	return Object.fromEntries(
		Object.keys(circuit.outputs).map((name) => {
			const shares = outputs.map((ofParty) => (ofParty[name] as SharedVector).hidden);
			const hidden = openedFrom(field, shares, threshold);
			const { known } = (outputs[0] as Record<string, SharedVector>)[name] as SharedVector;
			const values = field.add(known, hidden);
			const told = circuit.outputs[name]?.as === "squares" ? areSquares(field, values) : values;
			return [name, field.toIntegers(told)];
		}),
	);
}

/** What the first of those who share inputs work out, and tell the last one. */
export function openedByCommittee(circuit: Circuit, inputs: Inputs): Record<string, bigint[]> {
	const context = randomBytes(32);
	const threshold = Math.floor((circuit.parties - 1) / 2);
	const hosts = inputs.map((_, place) => new PartyHost([circuit], place, threshold, inputs.length));
	const parties = hosts.slice(0, circuit.parties);
	const shared = (host: PartyHost, turn: Turn): Turn =>
		turn.kind === "inputs" ? host.share(inputs[hosts.indexOf(host)]!) : turn;
	let turns = parties.map((host) => host.begin(0, context));
	const others = hosts.slice(circuit.parties);
	for (const host of others) host.begin(0, context);
	const spoken = (turn: Turn) => (turn as Extract<Turn, { kind: "speak" }>).messages;
	/** What the others said when they were told what hides their inputs. */
	let answers: (readonly Uint8Array[])[] = [];
	while (turns[0]!.kind === "speak") {
		const said = turns.map(spoken);
		const isForOthers = said[0]!.length > parties.length;
		const heard = answers;
		turns = parties.map((host, to) =>
			shared(
				host,
				host.hear([...said.map((messages) => messages[to]!), ...heard.map((answer) => answer[to]!)]),
			),
		);
		answers =
			isForOthers && heard.length === 0
				? others.map((host, i) => {
						const told = said.map((messages) => messages[parties.length + i]!);
						return spoken(shared(host, host.hear(told)));
					})
				: [];
	}
	const states = turns.map((turn) => (turn as Extract<Turn, { kind: "computed" }>).state);
	const shares = parties.map((host, i) => host.disclose(0, states[i]!).at(-1)!);
	return readResult(others.at(-1)!.open(0, undefined, shares));
}
