/** One computation under MPC: two stages on inputs of four bits, and a survival analysis that a party probes. */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { MpcMessage } from "#protocols/mpc/index.ts";
import { mpcMessageSchema } from "#protocols/mpc/messages.ts";
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { MpcSimulation } from "../../protocols/mpc/mpcSimulation.ts";
import { PROBER, probedSurvival } from "../../protocols/mpc/probingParty.ts";
import type { Opening, Run, Target } from "../harness/target.ts";

const BITS = 4;
const DEADLINE_MS = 5000;
/** The first attempt at a stage, and three restarts by each cheater. */
const attemptsAllowed = (cheaters: readonly number[]) => 1 + 3 * cheaters.length;

const inputOf = (index: number) => 3 + 2 * index;

/** The sums of the inputs and of their squares; then a stage without inputs. */
function circuitsOf(participants: number, computing: number): Circuit[] {
	const first = new CircuitBuilder("p61", computing);
	const weights = first.constant(Array.from({ length: BITS }, (_, bit) => 2n ** BigInt(bit)));
	const bits = Array.from({ length: participants }, (_, place) => first.inputBits(place, "bits", BITS));
	const values = first.matmul(first.join(bits), weights, { rows: participants, inner: BITS, columns: 1 });
	first.output("sum", first.sums(values));
	first.output("squares", first.sums(first.multiply(values, values)));
	const second = new CircuitBuilder("p61", computing);
	const random = second.random(1);
	second.output("zero", second.subtract(random, random));
	return [first.build(), second.build()];
}

/** The parts of a run that do not depend on the program. */
function runOf(mpc: MpcSimulation, cheaters: readonly number[], stages: number) {
	const honest = [...mpc.peers.keys()].filter((index) => !cheaters.includes(index));
	const stateOf = (index: number) =>
		mpc.outputs(index, "done").length > 0
			? "done"
			: mpc.outputs(index, "ended").length > 0
				? "failed"
				: "running";
	return {
		simulation: mpc.simulation,
		members: mpc.peers,
		restart(index, isBlank) {
			mpc.crash(index);
			mpc.restart(index, isBlank);
		},
		run: () => mpc.run(3 * DEADLINE_MS, () => mpc.peers.every((_, index) => stateOf(index) !== "running")),
		outcome: (index) => ({
			state: stateOf(index),
			results: mpc.learned(index),
			blamed: [
				...mpc.outputs(index, "again").map(({ because }) => because),
				...mpc
					.outputs(index, "ended")
					.filter(({ by }) => by === mpc.peer(index))
					.flatMap(({ cheaters: named = [], restarting = [] }) => [...named, ...restarting]),
			],
		}),
		opened: (traffic) =>
			traffic.flatMap(({ from, to, message }): Opening[] =>
				message.kind === "outputs" && honest.includes(mpc.peers.indexOf(from))
					? [{ what: "result", of: `${message.stage}/${from}/${to}`, value: toHex(message.content!) }]
					: [],
			),
		violations: () =>
			honest
				.filter((index) => (mpc.timesShared[index] ?? 0) > stages * attemptsAllowed(cheaters))
				.map((index) => `member ${index} shared its inputs ${mpc.timesShared[index]} times`),
	} satisfies Partial<Run<MpcMessage>>;
}

function start(
	parties: number,
	computing: number,
	cheaters: readonly number[],
	isLossy = false,
): Run<MpcMessage> {
	const inputsOf = (index: number) => ({
		bits: Float64Array.from({ length: BITS }, (_, bit) => (inputOf(index) >> bit) & 1),
	});
	const threshold = Math.floor((computing - 1) / 2);
	const mpc = new MpcSimulation({
		parties,
		computing,
		program: { circuits: circuitsOf(parties, computing), inputsOf },
		tamper: (options) => ({ ...options, threshold }),
	});
	// The first turn and the first shares of outputs to a cheater are lost, so that it asks for them.
	const lost = new Set<string>();
	mpc.simulation.intercept(({ to, message: { kind } }) => {
		const isLost = isLossy && ["turn", "outputs"].includes(kind) && !lost.has(kind);
		if (!isLost || !cheaters.includes(mpc.peers.indexOf(to))) return undefined;
		lost.add(kind);
		return [];
	});
	// Every choice of inputs that the cheaters have.
	const choices = mpc.peers.reduce<number[][]>(
		(sofar, _, index) => {
			const own = cheaters.includes(index) ? [...new Array(2 ** BITS).keys()] : [inputOf(index)];
			return sofar.flatMap((inputs) => own.map((value) => [...inputs, value]));
		},
		[[]],
	);
	return {
		...runOf(mpc, cheaters, 2),
		isTrue(_, __, index) {
			const { sum, squares } = mpc.learned(index);
			const fits = (result: bigint[] | undefined, terms: number[]) =>
				result === undefined || result[0] === BigInt(terms.reduce((a, b) => a + b));
			return choices.some(
				(inputs) =>
					fits(sum, inputs) &&
					fits(
						squares,
						inputs.map((x) => x * x),
					),
			);
		},
	};
}

/** What the prober sees in each turn when the honest organization's table is empty. */
let viewOfEmptyTable: readonly string[] | undefined;

function startProbe(cheaters: readonly number[]): Run<MpcMessage> {
	if (viewOfEmptyTable === undefined) {
		const empty = probedSurvival(0);
		empty.mpc.run(DEADLINE_MS);
		viewOfEmptyTable = empty.views[0];
	}
	const { mpc, views } = probedSurvival(20);
	// The prober must reach the verdict before it hears of the end, or it would never send that message itself.
	mpc.simulation.intercept(({ to, message }) =>
		message.kind === "end" && to === mpc.peer(PROBER) ? [] : undefined,
	);
	const run = runOf(mpc, cheaters, 1);
	const read = (seen: string, turn: number): Opening[] =>
		seen === "" || seen === viewOfEmptyTable?.[turn] ? [] : [{ what: "honest-counts", value: seen }];
	return {
		...run,
		// Negative counts have no result: the job fails, or waits for the prober.
		outcome: (index) => ({ ...run.outcome(index), state: "failed" }),
		isTrue: () => false,
		opened: (traffic) => [...run.opened(traffic), ...views.flatMap((view) => view.flatMap(read))],
	};
}

export const target: Target<MpcMessage> = {
	machines: ["mpc/job.ts"],
	schemas: [mpcMessageSchema],
	stepOf: (message) => (message.kind === "turn" ? message.turn : undefined),
	disclosure: { result: 1, "honest-counts": 0 },
	deadlineMs: DEADLINE_MS,
	sampledRuns: 40,
	// A single computation needs every party, and waits for a silent one without a deadline.
	scenarios: [
		{
			name: "three",
			coalitions: [[0], [2]],
			guarantees: "safety",
			start: (cheaters) => start(3, 3, cheaters, true),
		},
		{ name: "five", coalitions: [[1, 4]], guarantees: "safety", start: (cheaters) => start(5, 5, cheaters) },
		{
			name: "committee",
			coalitions: [[1], [3]],
			guarantees: "safety",
			start: (cheaters) => start(4, 3, cheaters),
		},
		{ name: "probe", coalitions: [[PROBER]], guarantees: "end-only", start: startProbe },
	],
};
