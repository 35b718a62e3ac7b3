import { rm } from "node:fs/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { JobState, RoundView } from "#node/api/jobs/jobs.ts";
import { exitCodes } from "#node/cli/common/exitCodes.ts";
import { createRpcServer } from "#node/rpc/server.ts";
import { excessNotice } from "#src/privacy/budget/excess.ts";
import { startCli } from "#test/node/cli/cli.ts";
import { type Harness, silentLog } from "#test/node/rpc/harness.ts";
import { runOnServer, startSimulatedHarness } from "./harness.ts";

let harness: Harness;
beforeEach(async () => {
	harness = await startSimulatedHarness();
});
afterEach(() => harness.stop());

function finishRound(round: number): void {
	const view: RoundView = {
		round,
		attempt: 0,
		term: 1,
		coordinator: "12D3KooWSelf",
		cohort: ["a", "b", "c"],
		survivors: ["a", "b"],
		evaluationLoss: 1 / round,
		accuracy: 0.5,
		epsilonSpent: round,
		bytesSent: 2048,
		bytesReceived: 1024,
		seconds: 1.5,
		finishedAt: "2026-01-02T03:04:05.000Z",
	};
	harness.fakes.job = { ...harness.fakes.job, round, history: [...harness.fakes.job.history, view] };
	harness.events.publish({ type: "job.round", job: "job-0001", data: { ...view } });
}
function enter(state: JobState, reason?: string): void {
	const data = { state, ...(reason && { reason }) };
	harness.fakes.job = { ...harness.fakes.job, ...data };
	harness.events.publish({ type: "job.state", job: "job-0001", data });
}
const watch = (...args: string[]) =>
	startCli(["job", "watch", "job-0", "--data-dir", harness.directory, ...args]);
const roundsOf = (stdout: string) => [...stdout.matchAll(/^round (\d+)/gm)].map(([, round]) => Number(round));

describe("job watch", () => {
	it("says once that a private round's epsilon can include the next round", async () => {
		const promise = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6 } as const;
		harness.fakes.job = { ...harness.fakes.job, promise };
		finishRound(1);
		finishRound(2);
		enter("completed");
		expect((await watch().ended).stdout.match(/can already include the next round/g)).toHaveLength(1);
	});

	it("says once from which round a coordinator leads", async () => {
		finishRound(1);
		const cli = watch();
		await cli.printed("round 2");
		const terms = [
			["A", 0],
			["A", 1],
			["B", harness.fakes.job.rounds],
		] as const;
		for (const [name, round] of terms) {
			const data = { message: `${name} is the coordinator`, round };
			harness.events.publish({ type: "job.coordinator", job: "job-0001", data });
		}
		enter("completed");
		expect((await cli.ended).stdout.match(/^. is the coordinator.*/gm)).toEqual([
			"A is the coordinator from round 1",
			"B is the coordinator for the final evaluation",
		]);
	});

	it("prints each round once, whether it came before or while watching, and ends with the job", async () => {
		finishRound(1);
		const cli = watch();
		// Rounds count from 0 on the wire, and from 1 for people.
		await cli.printed("round 2");
		finishRound(2);
		harness.events.publish({ type: "job.round", job: "another", data: { round: 77 } });
		await cli.printed("round 3");
		enter("completed");
		const { code, stdout } = await cli.ended;
		expect(code).toBe(exitCodes.ok);
		expect(stdout.split("\n")).toEqual([
			expect.stringMatching(
				/^round 2 {2}2\/3 survivors {2}.*loss 1 {2}accuracy 50\.0 % {2}epsilon 1 {2}2\.0 KiB sent {2}1\.5 s$/,
			),
			"running",
			expect.stringMatching(/^round 3 {2}.*loss 0\.5/),
			"completed",
			"",
		]);
	});

	it.each(["before", "while"])(
		"says once that the job exceeded its epsilon %s it is watched",
		async (when) => {
			const notice = excessNotice(3, 1)!;
			const exceed = () => {
				harness.fakes.job = {
					...harness.fakes.job,
					notices: [notice],
					codedNotices: [{ code: "job.epsilon_exceeded", message: notice }],
				};
			};
			if (when === "before") exceed();
			const cli = watch();
			await cli.printed("running");
			exceed();
			enter("failed");
			const lines = (await cli.ended).stdout.split("\n");
			expect(lines.filter((line) => line === notice)).toHaveLength(1);
		},
	);

	it("prints a trainer's earlier error by its code, whatever its words", async () => {
		const [message, other] = ["The code of Lakeside failed.", "Nobody's trainer raised this."];
		const codedNotices = [{ code: "job.trainer_error", message }];
		harness.fakes.job = { ...harness.fakes.job, notices: [other, message], codedNotices };
		const cli = watch();
		await cli.printed("running");
		enter("failed");
		const lines = (await cli.ended).stdout.split("\n");
		expect(lines.filter((line) => line === message || line === other)).toEqual([message]);
	});

	it("states epsilon at the job's delta", async () => {
		harness.fakes.job = {
			...harness.fakes.job,
			promise: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-7 },
		};
		finishRound(1);
		enter("completed");
		expect((await watch().ended).stdout).toContain("epsilon 1 at delta 1e-7");
	});

	it("keeps the latest reason for waiting as its last line", async () => {
		const retry = (message: string) =>
			harness.events.publish({ type: "job.retry", job: "job-0001", data: { message } });
		const cli = watch();
		await cli.printed("running");
		retry("attempt 1");
		for (const reason of ["too few contributed", "the budget is spent", "the budget is spent"]) {
			enter("waiting", reason);
			retry("another attempt");
		}
		enter("completed");

		expect((await cli.ended).stdout.trimEnd().split("\n")).toEqual([
			"running",
			"attempt 1",
			"waiting: too few contributed",
			"waiting: the budget is spent",
			"completed",
		]);
	});

	it("takes up again after the node was away, without a loss or a repeat", async () => {
		const cli = watch();
		await cli.printed("running");
		finishRound(1);
		await cli.printed("round 2");
		await runOnServer(() => harness.server.stop());
		finishRound(2);
		const again = createRpcServer({
			services: harness.fakes.services,
			tokens: harness.tokens,
			events: harness.events,
			socketPath: harness.socketPath,
			version: "0",
			log: silentLog,
			clock: harness.clock,
		});
		await runOnServer(() => again.start());
		try {
			await cli.printed("round 3");
			enter("completed");
			const { code, stdout } = await cli.ended;
			expect([code, roundsOf(stdout)]).toEqual([exitCodes.ok, [2, 3]]);
			expect(stdout.match(/^completed$/gm)).toHaveLength(1);
		} finally {
			await runOnServer(() => again.stop());
		}
	});

	it.each([
		["failed", exitCodes.failed],
		["aborted", exitCodes.failed],
		["rejected", exitCodes.refused],
	] as const)("ends at once with a job that has %s", async (state, code) => {
		enter(state);
		expect(await watch("--json").ended).toMatchObject({
			code,
			stdout: `{"type":"job.state","data":{"state":"${state}"}}\n`,
		});
	});

	it("gives up after --timeout", async () => {
		const { code, stderr } = await watch("--timeout", "0.5").ended;
		expect(code).toBe(exitCodes.timedOut);
		expect(stderr).toContain("did not end within 0.5 s. (job.watch_timeout)");
	});

	it("does not wait for a job that is not there, or a node that is not running", async () => {
		expect((await startCli(["job", "watch", "none", "--data-dir", harness.directory]).ended).code).toBe(
			exitCodes.notFound,
		);
		await runOnServer(() => harness.server.stop());
		await rm(harness.socketPath, { force: true });
		expect((await watch().ended).code).toBe(exitCodes.notRunning);
	});
});
