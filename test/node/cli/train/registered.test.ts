/** `althing train --data` against a scripted node: what it prints, and what it says when it stops. */
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { Session } from "#node/cli/common/session.ts";
import type { TrainOptions } from "#node/cli/train/options.ts";
import { train } from "#node/cli/train/train.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { runCli } from "../cli.ts";

const JOB = "ab".repeat(32);
const PLAN = { job: {}, hash: "cd".repeat(32), reasons: ["Model: additive, because it is the default."] };

interface Scripted {
	readonly later?: Record<string, () => unknown>;
	readonly notes?: string[];
}

/** Returns the error that stops the command. */
async function outcome(flags: Partial<TrainOptions>, node: Scripted = {}) {
	const answers: Record<string, () => unknown> = {
		"train.start": () => ({
			spent: { description: 0, size: 0, training: 2 },
			started: { job: JOB, dataset: "table", epsilonBefore: 0, plan: PLAN },
		}),
		"budget.show": () => ({ budgets: [] }),
		...node.later,
	};
	const client = { call: async (method: string) => answers[method]!() } as unknown as RpcClient;
	const output = join(tmpdir(), "althing-never-written");
	const options = {
		data: "table",
		federation: true,
		epsilon: 2,
		delta: 1e-6,
		format: "onnx",
		output,
	} as const;
	const session = { out: { note: (text: string) => node.notes?.push(text) } } as unknown as Session;
	return train(session, client, undefined, { ...options, force: false, ...flags }).catch(
		(thrown: unknown) => thrown,
	);
}

it("spends nothing if the node refuses the plan, but may have if the answer is lost", async () => {
	const failWith = (code: string) =>
		outcome({}, { later: { "train.start": () => Promise.reject(new AlthingError(code, "No.")) } });
	expect(await failWith("budget.exceeded")).toMatchObject({ facts: { epsilonSpent: 0 } });
	expect(await failWith("rpc.timeout")).toMatchObject({ facts: { epsilonSpent: 2 } });
});

it("spends nothing if the output cannot be written", async () => {
	const output = join(import.meta.filename, "below");
	const { stdout } = await runCli([
		"--json",
		"train",
		"--data",
		"table",
		"--epsilon",
		"2",
		"--output",
		output,
	]);
	expect(JSON.parse(stdout)).toMatchObject({ code: "train.bad_output", facts: { epsilonSpent: 0 } });
});

const PROPOSED = { state: "proposed", round: 0, rounds: 100 };

it("names whom it waits for, and how to pick the job up after Ctrl-C", async () => {
	const notes: string[] = [];
	const others = process.listeners("SIGINT");
	const status = () => {
		process.listeners("SIGINT").find((listener) => !others.includes(listener))!("SIGINT");
		return { ...PROPOSED, now: { step: "approval", message: "Waiting for North to decide" } };
	};
	expect(await outcome({}, { notes, later: { "job.status": status } })).toMatchObject({
		code: "train.interrupted",
		message: expect.stringContaining(`althing job watch ${JOB.slice(0, 12)} && althing model export`),
	});
	expect(notes[0]).toBe("Model: additive, because it is the default.\nPlan: cdcdcdcdcdcd");
	expect(notes.at(-1)).toBe("Waiting for North to decide");
});

it("reports a member's refusal, which costs nothing", async () => {
	const later = {
		"job.status": () => ({ ...PROPOSED, state: "rejected" }),
		"budget.report": () => ({ rows: [] }),
		"job.show": () => ({
			participants: [{ organization: "North", decision: "rejected", reason: "no consent" }],
		}),
	};
	expect(await outcome({}, { later })).toMatchObject({
		code: "train.rejected",
		message: expect.stringContaining("North refused the job: no consent"),
		facts: { epsilonSpent: 0 },
	});
});
