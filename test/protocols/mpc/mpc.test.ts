import { describe, expect, it } from "vitest";
import { sha256 } from "#crypto/primitives/hash.ts";
import {
	decodeMpcMessage,
	encodeMpcMessage,
	type MpcMessage,
	type MpcOptions,
	standingIn,
} from "#protocols/mpc/index.ts";
import { sampleSize } from "../../sampleSize.ts";
import { MpcSimulation } from "./mpcSimulation.ts";

describe("a computation on shares", () => {
	it.each([3, 4])("tells all %i parties the same results", (parties) => {
		const run = new MpcSimulation({ parties });
		run.run();
		run.checkResults();
		for (let index = 0; index < parties; index++) expect(run.outputs(index, "done")).toHaveLength(1);
	});

	it("journals each stage's common state, also at an input client", () => {
		const run = new MpcSimulation({ parties: 4, computing: 3 });
		run.run();
		const reported = run.outputs(0, "stage").map(({ common }) => ({ common }));
		expect(reported).toHaveLength(2);
		for (const peer of run.peers)
			expect(standingIn(run.simulation.durable(peer)).complete).toMatchObject(reported);
	});

	it("comes to its end although a fifth of all messages is lost", () => {
		for (const seed of [1, 2, 3]) {
			const run = new MpcSimulation({ seed, lossProbability: 0.2 });
			run.run(600_000);
			run.checkResults();
		}
	});

	it("goes on from the last stage that all have stored, wherever a party crashes", () => {
		const whole = new MpcSimulation();
		whole.run();
		for (let atMs = 20; atMs < whole.simulation.nowMs; atMs += 60) {
			const run = new MpcSimulation();
			run.run(atMs);
			run.crash(1);
			run.run(3000);
			run.restart(1);
			run.run();
			run.checkResults();
		}
	});

	it("goes on after everybody crashed at once", () => {
		for (let atMs = 20; atMs < 900; atMs += 80) {
			const run = new MpcSimulation();
			run.run(atMs);
			for (const index of [0, 1, 2]) run.crash(index);
			for (const index of [0, 1, 2]) run.restart(index);
			run.run();
			run.checkResults();
		}
	});

	it.each([3, 4])("opens one draw of noise among %i, whatever is lost and whoever crashes", (parties) => {
		for (let seed = 1; seed <= sampleSize(24); seed++) {
			// Among four, the shares of three are enough.
			const tamper = (options: MpcOptions) => ({ ...options, threshold: 1 });
			const run = new MpcSimulation({ parties, seed, lossProbability: 0.1, tamper });
			for (let crashes = 0; crashes < 3; crashes++) {
				run.run(100 + 97 * ((seed * 7 + crashes * 5) % 11));
				const index = (seed + crashes) % parties;
				run.crash(index);
				run.run(crashes * 400);
				run.restart(index);
			}
			run.run(600_000);
			run.checkResults();
		}
	});

	it("begins again where a party's thread is ended, and gives up when that goes on", () => {
		let tasks = 0;
		const once = new MpcSimulation({ breaks: (index) => index === 1 && ++tasks === 7 });
		once.run();
		once.checkResults();
		expect(once.outputs(0, "again")).toMatchObject([{ stage: 0, because: once.peer(1) }]);
		const always = new MpcSimulation({ breaks: (index, { kind }) => index === 1 && kind === "turn" });
		always.run(30_000);
		expect(always.outputs(0, "ended")).toMatchObject([{ by: always.peer(1), code: "workers.crashed" }]);
		expect(always.learned(0)).toEqual({});
	});

	it("is done by a committee, with the numbers of those outside, whoever crashes", () => {
		const whole = new MpcSimulation({ parties: 6, computing: 4 });
		const turns = new Set<string>();
		whole.simulation.intercept(({ from, to, message }) => {
			const places = [from, to].map((peer) => whole.peers.indexOf(peer));
			if (message.kind === "turn" && Math.max(...places) >= 4) turns.add(`${message.turn}`);
			return undefined;
		});
		whole.run();
		whole.checkResults(42n + 10n + 11n);
		expect([...turns]).toEqual(["2", "3"]);
		for (let atMs = 20; atMs < whole.simulation.nowMs; atMs += 150)
			for (const index of [1, 5]) {
				const run = new MpcSimulation({ parties: 6, computing: 4, lossProbability: 0.05 });
				run.run(atMs);
				run.crash(index);
				run.run(500);
				run.restart(index);
				run.run();
				run.checkResults(63n);
			}
	});

	it("is done by a committee of more than sixteen", () => {
		const run = new MpcSimulation({ parties: 19, computing: 17 });
		run.run();
		run.checkResults(42n + 23n + 24n);
	});

	it("is over for who does not compute, too, if it never hears of the attempt that the others complete", {
		tags: "slow",
	}, () => {
		const whole = new MpcSimulation({ parties: 4, computing: 3 });
		whole.run();
		for (let atMs = 20; atMs < whole.simulation.nowMs; atMs += 30)
			for (const crashed of [1, 3]) {
				const run = new MpcSimulation({ parties: 4, computing: 3 });
				run.run(atMs);
				run.crash(crashed);
				run.run(500);
				run.restart(crashed);
				const [otherEnd, untilMs] = [crashed === 1 ? 3 : 1, run.simulation.nowMs + 900];
				run.simulation.intercept(({ from, to }) =>
					from === run.peer(crashed) && to === run.peer(otherEnd) && run.simulation.nowMs < untilMs
						? []
						: undefined,
				);
				run.run(60_000);
				run.checkResults(42n + 9n);
			}
	});

	it("waits for a silent party, says for whom, and opens nothing without it", () => {
		const turns = new Set<number>();
		const whole = new MpcSimulation();
		whole.simulation.intercept(({ message }) => {
			if (message.kind === "turn") turns.add(message.turn);
			return undefined;
		});
		whole.run();
		for (const silentFrom of turns) {
			const run = new MpcSimulation();
			run.simulation.intercept(({ from, message }) =>
				from === run.peer(2) && message.kind === "turn" && message.turn >= silentFrom ? [] : undefined,
			);
			run.run(20_000);
			expect(run.outputs(0, "waits")[0]).toMatchObject({ stage: 0, missing: [run.peer(2)] });
			expect(run.learned(0)).toEqual({});
		}
	});

	it("tells the results to nobody but those they are for", () => {
		const run = new MpcSimulation({
			tamper: (options) => ({ ...options, recipients: options.parties.slice(0, 1) }),
		});
		const told = new Set<string>();
		run.simulation.intercept(({ to, message }) => {
			if (message.kind === "outputs") told.add(to);
			return undefined;
		});
		run.run();
		expect([...told]).toEqual([run.peer(0)]);
		expect(run.learned(0)).toMatchObject({ product: [42n], square: [expect.anything()] });
		expect(run.learned(1)).toEqual({});
		for (const index of [0, 1, 2]) expect(run.outputs(index, "done")).toHaveLength(1);
	});
});

describe("a party that does not keep to it", () => {
	const ended = (run: MpcSimulation, index: number) => run.outputs(index, "ended")[0];

	it("is found out by what it sends in any turn, and the job ends everywhere", () => {
		for (const turn of [1, 3, 6, 8]) {
			const run = new MpcSimulation();
			run.simulation.intercept((envelope) => {
				const { from, message } = envelope;
				if (from !== run.peer(2) || message.kind !== "turn" || message.turn !== turn) return undefined;
				const content = Uint8Array.from(message.content ?? []);
				content[0]! ^= 1;
				return [{ ...envelope, message: { ...message, content } }];
			});
			run.run(20_000);
			for (const index of [0, 1]) {
				expect(ended(run, index)?.code).toMatch(/^mpc\./);
				expect(run.learned(index)).toEqual({});
			}
		}
	});

	it("is found out by a wrong share of the outputs, and suspected among five", () => {
		const run = new MpcSimulation({ parties: 5 });
		run.simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			if (from !== run.peer(4) || to !== run.peer(0) || message.kind !== "outputs") return undefined;
			return [{ ...envelope, message: { ...message, content: new Uint8Array(message.content!.length) } }];
		});
		run.run(20_000);
		expect(ended(run, 0)).toMatchObject({
			code: "mpc.wrong_share",
			reason: expect.stringContaining(`${run.peer(4)} sent a wrong share. That is certain only if`),
		});
		// Two colluding parties of five could have made an honest party's share look like this.
		expect(run.simulation.faults(run.peer(0))).toEqual([]);
	});

	it("computes another program, and nobody shares anything with it", () => {
		const run = new MpcSimulation({
			tamper: (options, index) =>
				index === 2 ? { ...options, planHash: sha256(Uint8Array.of(1)) } : options,
		});
		const turns: MpcMessage[] = [];
		run.simulation.intercept(({ message }) => {
			if (message.kind === "turn") turns.push(message);
			return undefined;
		});
		run.run(20_000);
		expect(ended(run, 0)).toMatchObject({ code: "mpc.other_program" });
		expect(turns).toEqual([]);
	});

	it("gets nowhere with messages of another session", () => {
		const earlier: { readonly from: string; readonly message: MpcMessage }[] = [];
		const first = new MpcSimulation();
		first.simulation.intercept(({ from, message }) => {
			if (message.kind === "turn" || message.kind === "stored") earlier.push({ from, message });
			return undefined;
		});
		first.run();
		const run = new MpcSimulation({ seed: 2 });
		for (const [i, { message }] of earlier.entries())
			run.simulation.at(i * 10, () => run.simulation.inject({ from: run.peer(2), to: run.peer(0), message }));
		run.run();
		run.checkResults();
	});

	it("learns no coin before it has spoken itself: a rushing party is too late", () => {
		const run = new MpcSimulation();
		// Everybody else's messages of a turn reach it first; what it then says differently does not fit.
		run.simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			if (from !== run.peer(2) || to !== run.peer(1) || message.kind !== "turn" || message.turn !== 2)
				return undefined;
			const content = Uint8Array.from(message.content ?? []);
			content[0]! ^= 1;
			return [{ ...envelope, message: { ...message, content } }];
		});
		run.run(20_000);
		expect(ended(run, 0)?.code).toBe("mpc.equivocation");
		expect(ended(run, 1)?.code).toBe("mpc.equivocation");
	});

	it("is no party, or speaks another language", () => {
		const run = new MpcSimulation();
		run.run();
		const message = { kind: "want", session: new Uint8Array(32), turn: 0 } as const;
		run.simulation.inject({ from: "stranger" as never, to: run.peer(0), message });
		run.run(1000, () => false);
		expect(run.simulation.faults(run.peer(0))).toMatchObject([{ code: "mpc.stranger" }]);
		expect(() => decodeMpcMessage(encodeMpcMessage({ ...message, turn: -1 }))).toThrow(/turn/);
	});
});
