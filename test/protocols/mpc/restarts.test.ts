/** The bound on restarts within a stage, and whom it names. */
import { describe, expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	MAX_RESTARTS,
	MAX_RESTARTS_AFTER_INPUTS,
	type MpcMessage,
	standingIn,
} from "#protocols/mpc/index.ts";
import { MpcSimulation } from "./mpcSimulation.ts";

const CHEATER = 2;
const HONEST = [0, 1];

/** Runs until every party has sent its inputs once more. */
function untilShared(run: MpcSimulation): void {
	const hasShared = (peer: string) => standingIn(run.simulation.durable(peer)).hasShared;
	const before = run.peers.map((_, index) => run.timesShared[index] ?? 0);
	const isAgain = (index: number) => (run.timesShared[index] ?? 0) > before[index]!;
	run.run(20_000, () => run.peers.every((peer, index) => isAgain(index) && hasShared(peer)));
}

/** A cheater discards its journal, so that only the others count. */
function restartAfterInputs(run: MpcSimulation, index: number, times: number): void {
	for (let time = 0; time < times; time++) {
		untilShared(run);
		run.crash(index);
		run.restart(index, index === CHEATER);
	}
}

/** Returns a function that announces a nonce of the cheater to one party. */
function announcer(run: MpcSimulation): (to: number, nonce?: Uint8Array) => void {
	let ready: Extract<MpcMessage, { kind: "ready" }>;
	run.simulation.intercept(({ from, message }) => {
		if (from === run.peer(CHEATER) && message.kind === "ready") ready ??= message;
		return undefined;
	});
	return (to, nonce = ready.nonce) => {
		run.simulation.inject({ from: run.peer(CHEATER), to: run.peer(to), message: { ...ready, nonce } });
		run.run(100, () => false);
	};
}

function lastTurnOfFirstStage(): number {
	const run = new MpcSimulation();
	let last = 0;
	run.simulation.intercept(({ message }) => {
		if (message.kind === "turn") last = Math.max(last, message.turn);
		return undefined;
	});
	run.run(20_000, () => [...run.jobs.values()].some(({ round }) => round === 1));
	return last;
}

const charged = (run: MpcSimulation, index: number) =>
	run.outputs(index, "again").map(({ because }) => because);
const faults = (run: MpcSimulation) => HONEST.flatMap((index) => run.simulation.faults(run.peer(index)));

function expectEndedByCheater(run: MpcSimulation, text: string): void {
	run.run(5000);
	for (const index of HONEST) {
		expect(run.outputs(index, "ended").at(-1)).toMatchObject({
			code: "mpc.too_many_restarts",
			restarting: [run.peer(CHEATER)],
			reason: expect.stringContaining(`${run.peer(CHEATER)} restarted one stage of the computation ${text}`),
		});
		expect(run.learned(index)).toEqual({});
	}
	expect(new Set(faults(run).map(({ peer, code }) => `${peer} ${code}`))).toEqual(
		new Set([`${run.peer(CHEATER)} mpc.too_many_restarts`]),
	);
}

describe("restarts after inputs were shared", () => {
	it("are allowed three times for each party, and nobody is blamed", () => {
		const run = new MpcSimulation();
		for (const index of [CHEATER, 0, 1]) restartAfterInputs(run, index, MAX_RESTARTS_AFTER_INPUTS);
		run.run();
		run.checkResults();
		for (const index of HONEST)
			expect(charged(run, index)).toEqual([2, 2, 2, 0, 0, 0, 1, 1, 1].map((one) => run.peer(one)));
		expect(faults(run)).toEqual([]);
	});

	it("end the job at a party's fourth, name that party, and inputs are not shared again", () => {
		const run = new MpcSimulation();
		restartAfterInputs(run, CHEATER, 4);
		expectEndedByCheater(run, "4 times after inputs were shared");
		expect(HONEST.map((index) => run.timesShared[index])).toEqual([4, 4]);
	});

	it("stay counted when the honest parties restart, and so does the end", () => {
		const run = new MpcSimulation();
		restartAfterInputs(run, CHEATER, 3);
		for (const index of HONEST) restartAfterInputs(run, index, 1);
		restartAfterInputs(run, CHEATER, 1);
		expectEndedByCheater(run, "4 times after inputs were shared");
		for (const index of [0, 1, 2]) run.crash(index);
		for (const index of [0, 1, 2]) run.restart(index, index === CHEATER);
		expectEndedByCheater(run, "4 times after inputs were shared");
		expect(HONEST.map((index) => run.timesShared[index])).toEqual([6, 6]);
	});

	it("count a party's own crashes, which a cheater might be able to cause", () => {
		const run = new MpcSimulation();
		restartAfterInputs(run, 0, 4);
		run.run(5000);
		expect(run.outputs(0, "ended")).toMatchObject([{ by: run.peer(0), code: "mpc.too_many_restarts" }]);
		expect(run.outputs(0, "ended")[0]?.cheaters).toBeUndefined();
		expect(run.timesShared[0]).toBe(4);
	});

	it("are counted anew in each stage", () => {
		const run = new MpcSimulation();
		restartAfterInputs(run, 1, 3);
		run.run(20_000, () => [...run.jobs.values()].every(({ round }) => round === 1));
		restartAfterInputs(run, 1, 3);
		run.run();
		run.checkResults();
		expect(run.outputs(0, "again").map(({ stage }) => stage)).toEqual([0, 0, 0, 1, 1, 1]);
	});

	it("are bounded for a party outside the committee too", () => {
		const run = new MpcSimulation({ parties: 4, computing: 3 });
		restartAfterInputs(run, CHEATER, 4);
		run.run(5000);
		expect(run.outputs(3, "again").at(-1)).toMatchObject({ because: run.peer(CHEATER), isAfterInputs: true });
		expect(run.timesShared[3]).toBe(4);
	});
});

it("reports the charge that paid for a stage, after a party outside the committee has restarted", () => {
	const run = new MpcSimulation({ parties: 4, computing: 3 });
	run.run(20_000, () => standingIn(run.simulation.durable(run.peer(3))).stored !== undefined);
	run.run(20_000, () => run.jobs.get(run.peer(0))?.mayBeOpened === true);
	run.crash(3);
	run.run(20_000, () => [0, 1, 2].every((index) => run.jobs.get(run.peer(index))?.round === 1));
	run.restart(3);
	run.run();
	expect(run.outputs(3, "stage")[0]).toMatchObject({ stage: 0, attempt: 0 });
});

describe("a cheater that restarts towards one party only", () => {
	it("is the only one charged when it goes back and forth between two nonces", () => {
		const run = new MpcSimulation();
		const announce = announcer(run);
		untilShared(run);
		const other = randomBytes(16);
		for (let time = 0; time < 8; time++) announce(0, time % 2 === 0 ? other : undefined);
		run.run(10_000);
		expect(charged(run, 0)).toEqual([run.peer(CHEATER)]);
		expect(charged(run, 1)).toEqual([]);
	});

	it("is not taken for another party by one that comes back with stored shares", () => {
		const run = new MpcSimulation();
		const announce = announcer(run);
		// The cheater keeps its last turn from the second party, so only the first one stores its shares.
		const lastTurn = lastTurnOfFirstStage();
		run.simulation.intercept(({ from, to, message }) => {
			const isLast = message.kind === "turn" && message.turn === lastTurn;
			return isLast && from === run.peer(CHEATER) && to === run.peer(1) ? [] : undefined;
		});
		const hasStored = () => standingIn(run.simulation.durable(run.peer(0))).stored !== undefined;
		run.run(20_000, hasStored);
		announce(1, randomBytes(16));
		run.crash(0);
		run.restart(0);
		run.run(3000);
		expect(charged(run, 0)).toEqual([run.peer(0)]);
	});

	it.each([
		[MAX_RESTARTS, false],
		[MAX_RESTARTS + 1, true],
	])("before any inputs, %i times, ends the job: %s", (times, ends) => {
		const run = new MpcSimulation();
		const announce = announcer(run);
		run.run(50);
		for (let time = 0; time < times; time++) announce(0, randomBytes(16));
		expect(run.timesShared).toEqual([]);
		if (ends) expectEndedByCheater(run, "17 times, and 16 are allowed");
		else expect(run.outputs(0, "ended")).toEqual([]);
	});
});
