/** A member that repeats a short request gets a bounded number of long replies, and takes none from the others. */
import { expect, test } from "vitest";
import { encodeMessage } from "#protocols/aggregation/index.ts";
import { REPLY_COPIES, REPLY_PERIOD_MS } from "#protocols/replyQuota.ts";
import { resultHash, type TrainingMessage } from "#protocols/training/index.ts";
import { AttackedJob } from "./attackedJob.ts";

/** Round 1 is decided and unmasked, and stays open because round 2 gets no message. */
function decidedJob(fast: boolean) {
	const job = new AttackedJob({ fast });
	let sumHash: Uint8Array = new Uint8Array();
	job.rewrite(job.leader, "propose", (message) => {
		({ sumHash } = message.proposed.proposal);
		return message;
	});
	job.drop(2, () => true);
	job.run(2000);
	const send = (from: number, message: TrainingMessage) =>
		job.simulation.inject({ from: job.peer(from), to: job.peer(job.leader), message });
	const body = fast ? new Uint8Array() : encodeMessage({ kind: "sumRequest", sumHash });
	const hash = resultHash(job.results()[0]!);
	const ask = (from: number) => {
		send(from, { kind: "state_request", hash });
		if (fast) job.askForEverything(from);
		else send(from, { kind: "sum", round: 1, message: { kind: "session", iteration: 0, body } });
	};
	return { job, ask };
}

// Spec: FAST-8
test.each([
	["fast propose", true],
	["fast seeds", true],
	["state", true],
	["sum", false],
])("48 requests draw four copies of `%s` in a period", (kind, fast) => {
	const { job, ask } = decidedJob(fast);
	const [greedy, honest] = job.followers;
	const sent = () => job.sent.get(`${job.leader}/${kind}`) ?? 0;
	const repliesTo = (from: number, requests: number, atMs: number) => {
		const before = sent();
		for (let count = 0; count < requests; count++) job.simulation.at(atMs, () => ask(from));
		job.run(atMs + 100);
		return sent() - before;
	};
	expect(repliesTo(greedy, 48, 2000)).toBe(REPLY_COPIES);
	expect(repliesTo(honest, 1, 2200)).toBe(1);
	expect(repliesTo(greedy, 48, 1800 + REPLY_PERIOD_MS)).toBe(0);
	expect(repliesTo(greedy, 48, 2000 + REPLY_PERIOD_MS)).toBe(REPLY_COPIES);
});

test("a member that restarts and loses the seeds it asked for gets them again with its next request", () => {
	const job = new AttackedJob();
	const [member] = job.followers;
	let restartedMs: number | undefined;
	job.drop(2, () => true);
	job.simulation.intercept(({ message }) => (message.kind === "state" ? [] : undefined));
	const nothing = { body: { kind: "seeds" as const, seeds: [], shares: [] }, blob: undefined };
	job.onFast(({ to, body }) =>
		to === member && body.kind === "seeds" && !restartedMs ? nothing : undefined,
	);
	const restart = () => {
		restartedMs = job.simulation.nowMs;
		job.crash(member);
		job.restart(member);
	};
	job.onSend("fast request", () => job.simulation.at(job.simulation.nowMs + 100, restart), { from: member });
	job.run(10_000, () => job.job(member).roundInFlight === 2);
	expect(job.simulation.nowMs - restartedMs!).toBeLessThan(700);
});
