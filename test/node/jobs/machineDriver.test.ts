import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type DriverOptions, MachineDriver } from "#node/machineDriver.ts";
import { LONGEST_POSTPONEMENT_MS } from "#node/postponedWork.ts";
import type { Effects } from "#protocols/contract.ts";

type Step = Effects<string, string, string, string>;

function driver(overrides: Partial<DriverOptions<string, string, string, string, string>> = {}) {
	const log: string[] = [];
	const done = Promise.withResolvers<void>();
	const machine = {
		expired: (id: string): Step => ({ output: [`expired ${id}`] }),
		completed: (id: string, result: string | Error): Step => ({
			output: [`${id}: ${result instanceof Error ? `failed ${result.message}` : result}`, "end"],
		}),
	};
	const made = new MachineDriver<string, string, string, string, string>(machine, {
		persist: async (record) => {
			await Promise.resolve();
			log.push(`persisted ${record}`);
		},
		send: async (to, message) => {
			log.push(`sent ${message} to ${to}`);
		},
		execute: async (task) => `did ${task}`,
		onOutput: (output) => {
			log.push(output);
			if (output === "end" || output.startsWith("expired")) done.resolve();
		},
		onFault: (fault) => log.push(`fault ${fault.code}`),
		onError: (error) => {
			log.push(`fatal ${error instanceof Error ? error.message : error}`);
			done.resolve();
		},
		nowMs: () => 7,
		...overrides,
	});
	return { made, log, done: done.promise };
}

describe("the machine driver", () => {
	it.each([false, true])("takes input after a failed step only if told to: %s", async (survivesErrors) => {
		const { made, log } = driver({ survivesErrors });
		made.step(() => {
			throw new Error("bug");
		});
		made.step(() => ({ send: [{ to: "a", message: "vote" }] }));
		await made.idle();
		expect(log).toEqual(survivesErrors ? ["fatal bug", "sent vote to a"] : ["fatal bug"]);
	});

	// Spec: DUR-1
	it("makes a step's records durable before anything of it leaves, in the order of the steps", async () => {
		const { made, log } = driver();
		made.step(() => ({ send: [{ to: "a", message: "1" }], persist: ["p1"] }));
		made.step((nowMs) => ({ send: [{ to: "a", message: `2 at ${nowMs}` }] }));
		await made.idle();
		expect(log).toEqual(["persisted p1", "sent 1 to a", "sent 2 at 7 to a"]);
	});

	// Spec: DUR-1
	it("says nothing more when a record cannot be written", async () => {
		const { made, log } = driver({ persist: () => Promise.reject(new Error("disk full")) });
		made.step(() => ({ persist: ["p"], send: [{ to: "a", message: "lie" }] }));
		await made.idle();
		made.step(() => ({ send: [{ to: "a", message: "another" }] }));
		await made.idle();
		expect(log).toEqual(["fatal disk full"]);
	});

	// Spec: DUR-1
	it("drops the steps that were queued behind a record that cannot be written", async () => {
		const { made, log } = driver({ persist: () => Promise.reject(new Error("disk full")) });
		made.step(() => ({ persist: ["p"] }));
		made.step(() => ({ send: [{ to: "a", message: "depends on p" }], output: ["reported"] }));
		await made.idle();
		expect(log).toEqual(["fatal disk full"]);
	});

	describe("with overlap", () => {
		/** A driver whose first round is being recorded until `recorded` settles. */
		function recording(overrides: Parameters<typeof driver>[0] = {}) {
			const recorded = Promise.withResolvers<void>();
			const { made, log } = driver({
				overlap: {
					taskAwaitsOutputs: (task) => task === "charge",
					outputAwaitsOutputs: (output) => output.startsWith("round"),
					startsEarly: (task) => task === "train",
				},
				execute: (task) => new Promise(() => log.push(`began ${task}`)),
				onOutput: async (output) => {
					if (output === "round 1") await recorded.promise;
					log.push(output);
				},
				...overrides,
			});
			made.step(() => ({ output: ["round 1"] }));
			return { made, log, recorded };
		}
		const turn = () => new Promise(setImmediate);
		const work = (task: string) => [{ id: task, task }];

		it("writes, sends and trains during an output, but charges only after it", async () => {
			const { made, log, recorded } = recording();
			const send = [{ to: "a", message: "1" }];
			made.step(() => ({
				persist: ["p"],
				send,
				work: [...work("mask"), ...work("train")],
				output: ["stage"],
			}));
			made.step(() => ({ work: work("charge") }));
			await turn();
			expect(log.splice(0)).toEqual(["began train", "persisted p", "sent 1 to a", "began mask"]);
			recorded.resolve();
			await made.idle();
			expect(log).toEqual(["round 1", "stage", "began charge"]);
		});

		it("writes the next round's record only when the last round is recorded, and stops after both", async () => {
			const { made, log, recorded } = recording();
			made.step(() => ({ persist: ["decision"], output: ["round 2"] }));
			const stopped = made.stop().then(() => log.push("stopped"));
			await turn();
			expect(log).toEqual([]);
			recorded.resolve();
			await stopped;
			expect(log).toEqual(["round 1", "persisted decision", "round 2", "stopped"]);
		});

		it("does not charge after an output has failed", async () => {
			const { made, log, recorded } = recording();
			made.step(() => ({ work: work("charge") }));
			await turn();
			recorded.reject(new Error("disk full"));
			await made.idle();
			expect(log).toEqual(["fatal disk full"]);
		});

		// Spec: DUR-1
		it("sends nothing that follows from an early task before the record is durable", async () => {
			const written = Promise.withResolvers<void>();
			const { made, log, recorded } = recording({ persist: () => written.promise });
			recorded.resolve();
			made.step(() => ({ persist: ["result"], work: work("train") }));
			made.step(() => ({ send: [{ to: "a", message: "input" }] }));
			await turn();
			expect(log.toSorted()).toEqual(["began train", "round 1"]);
			written.resolve();
			await made.idle();
			expect(log.at(-1)).toBe("sent input to a");
		});

		/** A driver that has settled its first round, and postponed recording it. */
		async function postponing(record = async () => {}) {
			vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
			onTestFinished(() => void vi.useRealTimers());
			const charged = Promise.withResolvers<string>();
			const { made, log } = recording({
				execute: () => charged.promise,
				onOutput: (output, postpone) => {
					if (output === "end") made.step(() => ({ send: [{ to: "a", message: "input" }] }));
					else if (!output.startsWith("charge")) log.push(output);
					if (output.startsWith("round"))
						postpone(() => record().then(() => void log.push(`recorded ${output}`)));
				},
			});
			await turn();
			expect(log.splice(0)).toEqual(["round 1"]);
			return { made, log, charged };
		}

		it("runs postponed work after the input has left", async () => {
			const { made, log, charged } = await postponing();
			made.step(() => ({ output: ["stage"] }));
			made.step(() => ({ work: work("charge") }));
			await turn();
			expect(log.splice(0)).toEqual(["stage"]);
			charged.resolve("paid");
			await turn();
			await turn();
			expect(log).toEqual(["sent input to a", "recorded round 1"]);
		});

		it("runs postponed work at the deadline if nothing is charged", async () => {
			const { log } = await postponing();
			await vi.advanceTimersByTimeAsync(LONGEST_POSTPONEMENT_MS - 1);
			expect(log).toEqual([]);
			await vi.advanceTimersByTimeAsync(1);
			expect(log).toEqual(["recorded round 1"]);
		});

		it("finishes postponed work before each later round, and before it stops", async () => {
			const { made, log } = await postponing();
			made.step(() => ({ persist: ["decision"], output: ["round 2", "round 3"] }));
			await made.stop();
			expect(log).toEqual([
				"recorded round 1",
				"persisted decision",
				"round 2",
				"recorded round 2",
				"round 3",
				"recorded round 3",
			]);
		});

		it("writes no later decision after postponed work has failed", async () => {
			const { made, log } = await postponing(() => Promise.reject(new Error("disk full")));
			made.step(() => ({ persist: ["decision"], output: ["round 2"] }));
			await made.idle();
			expect(log).toEqual(["fatal disk full"]);
		});
	});

	it("gives work's results and failures back to the machine", async () => {
		const works = driver();
		works.made.step(() => ({ work: [{ id: "w", task: "sum" }] }));
		await works.done;
		expect(works.log).toContain("w: did sum");
		const fails = driver({ execute: () => Promise.reject(new Error("boom")) });
		fails.made.step(() => ({ work: [{ id: "w", task: "sum" }] }));
		await fails.done;
		expect(fails.log).toContain("w: failed boom");
	});

	it("goes on when a message cannot be delivered", async () => {
		const lost: string[] = [];
		const { made, log } = driver({
			send: () => Promise.reject(new Error("gone")),
			onUndelivered: (to) => lost.push(to),
		});
		made.step(() => ({ send: [{ to: "b", message: "x" }], output: ["still here"] }));
		await made.idle();
		expect(lost).toEqual(["b"]);
		expect(log).toEqual(["still here"]);
	});

	it("replaces, fires and cancels timers, and drops them when stopped", async () => {
		const { made, log, done } = driver();
		made.step(() => ({ setTimer: [{ id: "t", afterMs: 60_000 }] }));
		made.step(() => ({
			setTimer: [
				{ id: "t", afterMs: 1 },
				{ id: "never", afterMs: 1 },
				{ id: "never", afterMs: null },
			],
		}));
		await done;
		expect(log).toEqual(["expired t"]);
		made.step(() => ({ setTimer: [{ id: "later", afterMs: 1 }] }));
		await made.stop();
		made.step(() => ({ output: ["after the end"] }));
		await made.idle();
		expect(log).toEqual(["expired t"]);
	});

	it("treats a machine that throws as fatal, not as an answer", () => {
		const { made, log } = driver();
		made.step(() => {
			throw new Error("broken invariant");
		});
		expect(log).toEqual(["fatal broken invariant"]);
	});

	it("lets messages wait while too much work is under way, in order, and refuses what finds no room", async () => {
		const gates: PromiseWithResolvers<string>[] = [];
		const { made, log } = driver({
			maximumUnderWay: 2,
			maximumInboxBytes: 100,
			execute: () => {
				const gate = Promise.withResolvers<string>();
				gates.push(gate);
				return gate.promise;
			},
			onOutput: (output) => void log.push(output),
		});
		const taken: number[] = [];
		const message = (index: number, sizeBytes: number, work = false) =>
			made.deliver(sizeBytes, () => {
				taken.push(index);
				return work ? { work: [{ id: `w${index}`, task: "t" }] } : {};
			});
		expect(message(0, 10, true)).toBe(true);
		await made.idle();
		expect(message(1, 10, true)).toBe(true);
		await made.idle();
		expect(taken).toEqual([0, 1]);
		// Two pieces of work are under way: the first waiting message is always taken, the rest while there is room.
		expect([message(2, 1000), message(3, 10), message(4, 10)]).toEqual([true, false, false]);
		expect(made.load).toEqual({ underWay: 2, inboxBytes: 1000 });
		// Timers and the machine's own steps do not wait behind messages.
		made.step(() => ({ output: ["own step"] }));
		await made.idle();
		expect(log).toEqual(["own step"]);
		gates[0]?.resolve("done");
		await gates[0]?.promise;
		await new Promise((resolve) => setImmediate(resolve));
		await made.idle();
		expect(taken).toEqual([0, 1, 2]);
		expect(made.load.inboxBytes).toBe(0);
		expect([message(5, 60), message(6, 60)]).toEqual([true, true]);
		gates[1]?.resolve("done");
		await new Promise((resolve) => setImmediate(resolve));
		await made.idle();
		expect(taken).toEqual([0, 1, 2, 5, 6]);
		expect(made.load).toEqual({ underWay: 0, inboxBytes: 0 });
	});
});
