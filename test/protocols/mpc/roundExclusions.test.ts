/** Rounds under MPC with a participant that keeps restarting, or that tries to have another one excluded. */
import { expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { inputOf, RoundsSimulation } from "./roundsSimulation.ts";

const sumsOf = (indices: readonly number[]) =>
	[0, 1].map((round) => indices.reduce((sum, index) => sum + inputOf(index, round), 0));

const timesShared = (run: RoundsSimulation, index: number) =>
	run.shared.filter((one) => one.index === index && one.round === 0).length;

/** Restarts a participant each time that everybody's inputs have left. */
function restartAfterInputs(run: RoundsSimulation, index: number, times: number, isBlank: boolean): void {
	for (let time = 0; time < times; time++) {
		const before = run.shared.length;
		run.run([], () => run.isOver(0) || run.shared.length >= before + run.peers.length);
		if (run.isOver(0)) return;
		run.restart(index, isBlank);
	}
}

it("continues with a participant that restarts three times after inputs", () => {
	const run = new RoundsSimulation({ participants: 4 });
	restartAfterInputs(run, 3, 3, false);
	run.run([0, 1, 2, 3]);
	expect(run.sums).toEqual(new Array(4).fill(sumsOf([0, 1, 2, 3])));
	expect(run.outputs(0, "again")).toEqual(
		new Array(3).fill({ kind: "again", round: 0, because: run.peer(3), isAfterInputs: true }),
	);
});

it("excludes a participant at its fourth restart after inputs, without counting it as corrupt", () => {
	const run = new RoundsSimulation({ participants: 4 });
	restartAfterInputs(run, 3, 2, true);
	restartAfterInputs(run, 1, 1, false);
	restartAfterInputs(run, 3, 2, true);
	run.run([0, 1, 2]);
	for (const index of [0, 1, 2]) {
		expect(run.outputs(index, "failed")).toMatchObject([{ gone: { peer: run.peer(3), why: "restarted" } }]);
		expect(run.simulation.faults(run.peer(index))).toMatchObject([
			{ peer: run.peer(3), code: "mpc.too_many_restarts" },
		]);
		expect(run.sums[index]).toEqual(sumsOf([0, 1, 2]));
	}
});

it("ends the job and names that participant where too few would be left", () => {
	const run = new RoundsSimulation({ participants: 3 });
	restartAfterInputs(run, 2, 40, false);
	run.run([0, 1]);
	for (const index of [0, 1]) {
		expect(run.outputs(index, "ended")).toMatchObject([
			{ code: "mpc.too_many_restarts", reason: expect.stringContaining(`${run.peer(2)} restarted`) },
		]);
		expect(timesShared(run, index)).toBe(4);
	}
});

it("does not exclude the participant that a cheater holds up by restarting towards it alone", () => {
	const run = new RoundsSimulation({ participants: 5 });
	const [cheater, victim] = [run.peer(4), run.peer(0)];
	let nonce: Uint8Array | undefined;
	run.simulation.intercept((envelope, nowMs) => {
		const { from, to, message: sent } = envelope;
		if (from !== cheater || to !== victim || !("message" in sent) || sent.trial > 0) return undefined;
		if (sent.message.kind !== "ready") return undefined;
		// A later restart postpones the victim's own complaint until after the others'.
		if (nonce === undefined) {
			const again = { ...sent, message: { ...sent.message, nonce: randomBytes(16) } };
			run.simulation.at(nowMs + 4000, () => run.simulation.inject({ ...envelope, message: again }));
		}
		nonce ??= randomBytes(16);
		return nowMs > 3000 ? [] : [{ ...envelope, message: { ...sent, message: { ...sent.message, nonce } } }];
	});
	run.run([0, 1, 2, 3]);
	for (const index of [0, 1, 2, 3]) {
		expect(run.outputs(index, "failed")).toEqual([{ kind: "failed", round: 0, gone: undefined }]);
		expect(run.sums[index]).toEqual(sumsOf([0, 1, 2, 3, 4]));
	}
});

it("does not lose the participant to which a cheater reports another state", () => {
	const run = new RoundsSimulation({ participants: 4 });
	run.simulation.intercept((envelope) => {
		const { from, to, message: sent } = envelope;
		if (from !== run.peer(3) || to !== run.peer(0) || !("message" in sent)) return undefined;
		if (sent.message.kind !== "stored") return undefined;
		return [{ ...envelope, message: { ...sent, message: { ...sent.message, common: new Uint8Array(32) } } }];
	});
	run.run([0, 1, 2]);
	for (const index of [0, 1, 2]) expect(run.sums[index]).toEqual(sumsOf([0, 1, 2, 3]));
});

it("does not take a malformed contribution to the keys for its receiver's own failure", () => {
	const run = new RoundsSimulation({ participants: 4 });
	run.simulation.intercept((envelope) => {
		const { from, to, message: sent } = envelope;
		if (from !== run.peer(3) || to !== run.peer(0) || !("message" in sent) || sent.trial > 0)
			return undefined;
		if (sent.message.kind !== "turn" || sent.message.turn !== 0) return undefined;
		return [{ ...envelope, message: { ...sent, message: { ...sent.message, content: new Uint8Array() } } }];
	});
	run.run([0, 1, 2]);
	expect(run.simulation.faults(run.peer(0))).toMatchObject([{ peer: run.peer(3), code: "mpc.malformed" }]);
	for (const index of [0, 1, 2]) expect(run.outputs(index, "done")).toHaveLength(1);
});

it("does not repeat a round that the committee has opened, though the others are a quorum", () => {
	const run = new RoundsSimulation({ participants: 9, computing: 3 });
	const committee = run.peers.slice(0, 3);
	const outside = [3, 4, 5, 6, 7];
	const cheater = run.peer(8);
	// The links between the committee and the others are slow once the inputs have left.
	run.simulation.intercept(({ from, to, message: sent }) => {
		const isAcross = committee.includes(from) !== committee.includes(to);
		const isInput = "message" in sent && sent.round === 0 && ["ready", "turn"].includes(sent.message.kind);
		return isAcross && !isInput ? [] : undefined;
	});
	run.run([], () => run.sums[0]![0] !== undefined);
	const alarm = { kind: "end", code: "mpc.stopped", reason: "a false alarm", cheaters: [] } as const;
	for (const index of outside)
		run.simulation.inject({
			from: cheater,
			to: run.peer(index),
			message: { round: 0, trial: 0, message: alarm },
		});
	const untilMs = run.simulation.nowMs + 20_000;
	run.run([], () => run.simulation.nowMs > untilMs);
	for (const index of outside) expect(run.outputs(index, "failed")).toEqual([]);
});

it("repeats a round after a false alarm, once the committee has stopped without a result", () => {
	const run = new RoundsSimulation({ participants: 9, computing: 3 });
	const cheater = run.peer(8);
	run.simulation.intercept(({ from, message: sent }) =>
		from === cheater && sent.trial === 0 && "message" in sent && sent.message.kind === "turn"
			? []
			: undefined,
	);
	run.run([], () => run.shared.length >= 6);
	const alarm = { kind: "end", code: "mpc.stopped", reason: "a false alarm", cheaters: [] } as const;
	run.simulation.inject({ from: cheater, to: run.peer(3), message: { round: 0, trial: 0, message: alarm } });
	const all = [...run.peers.keys()];
	run.run(all);
	expect(run.outputs(3, "failed")).toEqual([{ kind: "failed", round: 0, gone: undefined }]);
	expect(run.sums).toEqual(new Array(9).fill(sumsOf(all)));
});
