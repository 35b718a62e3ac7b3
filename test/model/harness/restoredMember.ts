/** Puts the real consensus machine in the state that a counterexample reaches, and offers it the next step. */
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { canRunFast } from "#protocols/aggregation/fast/rules.ts";
import { type SumValue, valueHash } from "#protocols/aggregation/index.ts";
import { SumDecision } from "#protocols/aggregation/sum/sumDecision.ts";
import { Decision, type Kept, restoredState } from "#protocols/decision/index.ts";
import { certificateOf, keyOf, type Statement, signStatement } from "#protocols/decision/statements.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { FAST, KINDS, type Settings, type Step, type Trace } from "./model.ts";

const SLOT = { scope: "ab", subject: "step", instance: "job/1" };

/** The proposal's hash repeats the value's number. */
function sumValue(number: number): SumValue {
	return { from: new Uint8Array(32), sum: { iteration: 0, proposalHash: new Uint8Array(32).fill(number) } };
}

function readStatement([, kind, iteration = 0, value = 0]: Step): Statement {
	if (kind === KINDS.skip) return { kind: "skip", iteration };
	return { kind: kind === KINDS.vote ? "vote" : "final", iteration, value: valueHash(sumValue(value)) };
}

function certify(keys: readonly SigningKey[], statement: Statement, signerCount = keys.length) {
	const signed = keys.slice(0, signerCount).map((key) => signStatement(key, SLOT, statement));
	const members = keys.map(({ peer }) => peer);
	return certificateOf(members, statement, new Map(signed.map(({ by, signature }) => [by, signature])));
}

/** Returns the watched member's durable statements. */
function storedIn(steps: readonly Step[]): Statement[] {
	return steps
		.filter(([action], at) => action === "sign" && steps[at + 1]?.[0] === "sync")
		.map(readStatement);
}

function optionsFor({ members, tolerated }: Settings) {
	const keys = keysForTests(members);
	const [self, leader] = keys as [SigningKey, SigningKey];
	const electorate = { members: keys.map(({ peer }) => peer), corruption: tolerated };
	return { keys, leader, self, electorate, slot: SLOT, leaderOf: () => leader.peer };
}

/** Whether the real code takes a trace's step, which signs, certifies or reveals a seed. */
export function takesStep({ settings, steps }: Trace, index: number): boolean {
	const step = steps[index] as Step;
	const before = steps.slice(0, index);
	switch (step[0]) {
		case "sign":
			return signs(settings, before, storedIn(before), readStatement(step));
		case "otherSigns":
			return signs(settings, before, [], readStatement(step));
		case "certify":
			return accepts(settings, before, readStatement(step));
		case "seed":
			return reveals(settings, storedIn(before));
		case "otherSeed":
			return before.some((one) => one[0] === "otherSigns" && reveals(settings, [readStatement(one)]));
		default:
			throw new Error(`The consensus machine has no action ${step[0]}.`);
	}
}

function restore(settings: Settings, kept: readonly Kept[]) {
	const options = { ...optionsFor(settings), isAcceptable: () => true, offer: () => undefined };
	const written: Kept[] = [];
	const sink = { persist: (one: Kept) => void written.push(one), send() {}, fault() {} };
	const machine = new Decision(options, restoredState(options.self, SLOT, kept));
	return { machine, sink, written };
}

/** The member gets only the certificates that help: a later one would move it on, and a decision would stop it. */
function signs(
	settings: Settings,
	before: readonly Step[],
	own: readonly Statement[],
	wanted: Statement,
): boolean {
	const { keys, leader } = optionsFor(settings);
	const horizon = wanted.iteration + (wanted.kind === "final" ? 1 : 0);
	const certificates = before
		.filter(
			([action, kind, iteration = 0]) => action === "certify" && kind !== KINDS.final && iteration < horizon,
		)
		.map((step) => ({ certificate: certify(keys, readStatement(step)) }));
	const { machine, sink, written } = restore(settings, [
		...own.map((statement) => ({ statement })),
		...certificates,
	]);
	// The model lets a member sign in any iteration. Only the rules may refuse here, and not the machine's pace.
	machine.state.iteration = wanted.iteration;

	const statements = [signStatement(leader, SLOT, wanted)];
	machine.receive(
		leader.peer,
		{ iteration: wanted.iteration, asks: false, statements, certificates: [] },
		sink,
	);
	return written.some((one) => "statement" in one && keyOf(one.statement) === keyOf(wanted));
}

function accepts(settings: Settings, before: readonly Step[], wanted: Statement): boolean {
	const { keys, leader } = optionsFor(settings);
	const signed = [
		...storedIn(before),
		...before.filter(([action]) => action === "otherSigns").map(readStatement),
	];
	const signerCount = settings.corrupt + signed.filter((one) => keyOf(one) === keyOf(wanted)).length;

	const { machine, sink, written } = restore(settings, []);
	const certificates = [certify(keys, wanted, signerCount)];
	machine.receive(leader.peer, { iteration: 0, asks: false, statements: [], certificates }, sink);
	return written.some((one) => "certificate" in one);
}

function reveals(settings: Settings, own: readonly Statement[]): boolean {
	const { sessions, sessionSize } = settings;
	const options = optionsFor(settings);
	const records = [
		{ kept: own.map((statement) => ({ statement })), values: [...sessions.keys()].map(sumValue) },
	];
	const machine = new SumDecision({ ...options, records, isLast: false }, {} as never);
	return (
		canRunFast(options.electorate, sessionSize) &&
		machine.mayRevealSeed(({ proposalHash: [number = 0] }) => sessions[number] === FAST)
	);
}
