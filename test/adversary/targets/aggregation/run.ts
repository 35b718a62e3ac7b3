/** Judges one simulated sum: its result against the inputs, and everything that honest members opened. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { isPacked, type ModulusBits, unpackRing } from "#crypto/masking/ringPacking.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { signStatement } from "#protocols/aggregation/wire/statements.ts";
import type { PeerId } from "#protocols/contract.ts";
import {
	type CohortMessage,
	type CohortSimulation,
	SLOT,
} from "#test/protocols/aggregation/cohortSimulation.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { isSame } from "../../harness/changes.ts";
import type { Opening, Outcome, Run } from "../../harness/target.ts";
import { decisionSigner } from "../shared/decisionSigner.ts";
import { voteForForgeries, withFittingHashes } from "./forging.ts";

const BOUND_MS = 300_000;
const AFTERWARDS_MS = 20_000;
/** Long enough for several coordinators to try. */
const STALLED_BOUND_MS = 60_000;

/** How many different values of each item one sum may open. */
export const DISCLOSURE = {
	sum: 1,
	"survivor set": 1,
	"kind of secret": 1,
	"masked input": 1,
	"set of rows": 1,
	"honest edge": 0,
	"honest share": 0,
};

export interface Script {
	/** Whether a cheater can prevent the sum. */
	readonly mayStall?: boolean;
	/** Sets up the scenario's crashes and attacks. */
	readonly script?: (cohort: CohortSimulation, cheaters: readonly number[]) => void;
	/** Iterations that cheaters may cost honest coordinators; none by default. */
	readonly lostIterations?: number;
	/** Honest members that an honest coordinator's sum may lack; none by default. */
	readonly mayLack?: readonly number[] | "any";
}

type Result =
	| { readonly survivors: readonly PeerId[]; readonly sum: Uint32Array; readonly publicParts: unknown }
	| { readonly voidFor: readonly PeerId[] };

/** A vector that a cheater changed on its way: what it added to its masked input, or as coordinator to the masked sum. */
interface Shift {
	readonly by: PeerId;
	readonly values: Uint32Array;
}

export function runOf(
	cohort: CohortSimulation,
	cheaters: readonly number[],
	scenario: Script,
): Run<CohortMessage> {
	const { simulation, peers, keys } = cohort;
	const honest = [...peers.keys()].filter((index) => !cheaters.includes(index));
	const running = () => honest.filter((index) => simulation.isRunning(cohort.peer(index)));
	const shifts: Shift[] = [];
	const startVoting = voteForForgeries(cohort, cheaters);
	scenario.script?.(cohort, cheaters);
	return {
		simulation,
		members: peers,
		keys,
		signers: [
			decisionSigner(() => SLOT),
			(unsigned, key: SigningKey) => signStatement(key, unsigned).signature,
		],
		amend(changed, original) {
			const shift = shiftOf(cohort, changed, original);
			if (shift !== undefined) shifts.push(shift);
			return { ...changed, message: withFittingHashes(changed.message, original.message) };
		},
		restart(index, isBlank) {
			cohort.crash(index);
			cohort.restart(index, {}, isBlank);
		},
		run() {
			startVoting();
			const areOver = (indices: readonly number[]) => () => indices.every((index) => cohort.isOver(index));
			simulation.run({
				untilMs: scenario.mayStall ? STALLED_BOUND_MS : BOUND_MS,
				until: () => areOver(running())(),
			});
			// Cheaters that have not ended may still ask for something.
			simulation.run({ untilMs: simulation.nowMs + AFTERWARDS_MS, until: areOver(cheaters) });
		},
		outcome: (index) => outcomeOf(cohort, index),
		isTrue: (_, result: Result) => isTrue(cohort, cheaters, shifts, result),
		opened: (traffic) =>
			traffic.flatMap((one) =>
				cheaters.includes(peers.indexOf(one.from))
					? []
					: openedBy(
							one,
							honest.map((index) => cohort.peer(index)),
						),
			),
		// A member refunds its charge for every iteration but the one that its sum names as opened.
		refunded: () =>
			running().flatMap((index) => {
				const peer = cohort.peer(index);
				const sum = cohort.sums.get(peer);
				if (sum?.value === undefined) return [];
				return Array.from({ length: sum.iteration + 1 }, (_, iteration) => iteration)
					.filter((iteration) => iteration !== sum.opened)
					.map((iteration) => inputName(peer, iteration));
			}),
		violations: () => (scenario.mayStall ? [] : [...lostProgress(cohort, cheaters, running(), scenario)]),
	};
}

function outcomeOf(cohort: CohortSimulation, index: number): Outcome {
	const released = cohort.released(index);
	const spoiler = cohort.output(index, "spoiled")?.offender;
	const offenders = released?.screening?.offenders.map(({ peer }) => peer) ?? [];
	const blamed = spoiler === undefined ? offenders : [...offenders, spoiler];
	if (released === undefined && spoiler === undefined) {
		// A member that crashed, or was not shown the proposal, takes the result from the others.
		const isOver = cohort.isOver(index) || !cohort.simulation.isRunning(cohort.peer(index));
		const hasFailed = cohort.output(index, "failed") !== undefined;
		return { state: isOver ? "done" : hasFailed ? "failed" : "running", results: {} };
	}
	const sum: Result =
		released === undefined || released.screening?.sound === false
			? { voidFor: blamed }
			: { survivors: released.survivors, sum: released.sum, publicParts: released.publicParts };
	return { state: "done", results: { sum, offenders }, blamed };
}

/**
 * A cheater chooses its own input, so a shift of a surviving cheater counts as part of that input. Where inputs are
 * screened no shift may reach the sum. A void sum must name somebody; the sweep checks that it is a cheater.
 */
function isTrue(
	cohort: CohortSimulation,
	cheaters: readonly number[],
	shifts: readonly Shift[],
	result: Result | PeerId[],
): boolean {
	if (Array.isArray(result)) return result.every((peer) => cheaters.includes(cohort.peers.indexOf(peer)));
	if ("voidFor" in result) return result.voidFor.length > 0;
	const { minimumSurvivors = 0, screening } = cohort.configs[0] ?? {};
	const expected = cohort.expectedSum(result.survivors);
	const modulus = 2 ** cohort.modulusBits;
	const shifted = shifts
		.filter(({ by }) => screening === undefined && result.survivors.includes(by))
		.map(({ values }) => expected.map((value, i) => (value + (values[i] as number)) % modulus));
	return (
		result.survivors.length >= minimumSurvivors &&
		[expected, ...shifted].some((sum) => isSame(sum, result.sum))
	);
}

function shiftOf(
	cohort: CohortSimulation,
	changed: Envelope<CohortMessage>,
	original: Envelope<CohortMessage>,
): Shift | undefined {
	if (original.message.kind !== "input" && original.message.kind !== "propose") return undefined;
	const bits = cohort.modulusBits as ModulusBits;
	const { length } = cohort.inputs[0] as Uint32Array;
	const [before, after] = [original.blob, changed.blob].map((blob) =>
		blob !== undefined && isPacked(blob, bits, length) ? unpackRing(blob, bits, length) : undefined,
	);
	const values = before && after?.map((value, i) => (value + 2 ** bits - (before[i] as number)) % 2 ** bits);
	return values && { by: original.from, values };
}

const inputName = (member: PeerId, iteration: number) => `the input of ${member} to iteration ${iteration}`;

/** What an honest member's message opens of the sum and of honest members. */
export function openedBy({ from, message }: Envelope<CohortMessage>, honest: readonly PeerId[]): Opening[] {
	if (message.kind === "decision" || message.kind === "heartbeat") return [];
	const { iteration } = message;
	const about = (what: string, member: PeerId, value: string): Opening[] =>
		honest.includes(member) ? [{ what, of: inputName(member, iteration), value }] : [];
	const secrets = (opened: readonly { target: PeerId; part: string }[]): Opening[] => [
		{ what: "sum", value: `iteration ${iteration}` },
		...opened.flatMap(({ target, part }) => about("kind of secret", target, part)),
	];
	const ofIteration = (what: string, value: string) => ({
		what,
		of: `${from} in iteration ${iteration}`,
		value,
	});
	switch (message.kind) {
		case "reveal":
			return [
				{ what: "survivor set", value: toHex(message.reveal.proposalHash) },
				...secrets([{ target: from, part: "seed" }, ...message.parts]),
			];
		case "shareReply":
			return secrets(message.parts);
		case "edgeReply":
			return secrets(message.edges.map(({ peer }) => ({ target: peer, part: "maskKey" })));
		case "ownEdges":
			return secrets([{ target: from, part: "maskKey" }]);
		case "input":
			return [ofIteration("masked input", toHex(message.meta.inputHash))];
		case "statement":
			return [ofIteration("set of rows", toHex(message.statement.commitment))];
		case "edgeSeeds":
			return message.edges.flatMap(({ peer }) =>
				honest.includes(peer) ? [ofIteration("honest edge", peer)] : [],
			);
		case "openShares":
			return message.opened.flatMap(({ holder }) =>
				honest.includes(holder) ? [ofIteration("honest share", holder)] : [],
			);
		default:
			return [];
	}
}

/** Somebody honest has the result, and cheaters that do not coordinate neither fail an iteration nor push anybody out. */
function* lostProgress(
	cohort: CohortSimulation,
	cheaters: readonly number[],
	running: readonly number[],
	{ lostIterations = 0, mayLack = [] }: Script,
): Iterable<string> {
	const released = running.map((index) => cohort.released(index)).find((one) => one !== undefined);
	if (released === undefined) {
		if (running.every((index) => cohort.output(index, "spoiled") === undefined))
			yield "no honest member has the result";
		return;
	}
	// Member i coordinates iteration i.
	if (cheaters.some((index) => index <= lostIterations)) return;
	if (released.iteration > lostIterations) yield `honest coordinators lost ${released.iteration} iterations`;
	if (mayLack === "any") return;
	for (const index of running)
		if (!mayLack.includes(index) && !released.survivors.includes(cohort.peer(index)))
			yield `an honest coordinator's sum lacks honest member ${index}`;
}
