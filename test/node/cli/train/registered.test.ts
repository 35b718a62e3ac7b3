/** `althing train --data` against a scripted node: its choices, and its refusals before anything is proposed. */
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { AlthingError } from "../../../../crypto/error.ts";
import type { Session } from "../../../../node/cli/common/session.ts";
import type { DatasetOptions } from "../../../../node/cli/train/options.ts";
import type { RegisteredJob } from "../../../../node/cli/train/registered/checkedJob.ts";
import { trainRegistered } from "../../../../node/cli/train/registered/trainRegistered.ts";
import type { RpcClient } from "../../../../node/rpc/client.ts";
import { checkAnyJob } from "../../../../src/catalog/specification.ts";

const number = { kind: "number", bounds: [0, 110] };
const SCHEMA = {
	name: "table",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: number, weight: number } },
};

interface Scripted {
	readonly schema?: object;
	readonly declaredSize?: number;
	readonly federation?: null;
	readonly problemOf?: (job: RegisteredJob) => string | false;
	readonly ledgerFloor?: number;
	/** Whether a job with a problem cannot be planned, and so has no cost. */
	readonly unplanned?: true;
	/** The node's answers once the job is submitted. Without them, the submission ends the command. */
	readonly later?: Record<string, () => unknown>;
	readonly notes?: string[];
}

/** Returns the job that the command submits, or the error that stops it earlier. */
async function outcome(flags: Partial<DatasetOptions>, node: Scripted = {}) {
	const { declaredSize = 100, federation = {}, ledgerFloor = 0.05 } = node;
	let submitted: unknown;
	const answers: Record<string, (params: { file: string; spec: unknown }) => unknown> = {
		"node.status": () => ({ federation }),
		"data.show": () => ({ records: { ...SCHEMA, ...node.schema } }),
		"budget.show": () => ({ budgets: [] }),
		"job.check": ({ file }) => {
			const job: RegisteredJob = JSON.parse(file);
			const code = node.problemOf?.(job);
			const ledgerEpsilon = ledgerFloor + 1.15 * job.privacy.epsilon;
			const cost = {
				participants: job.technique === "differential_privacy" ? 1 : 3,
				rounds: 100,
				declaredSize,
				ledgerEpsilon,
			};
			if (!code) return { problems: [], cost };
			return { problems: [{ code, message: "no" }], cost: node.unplanned ? undefined : cost };
		},
		"job.submit": ({ spec }) => {
			submitted = checkAnyJob(spec);
			throw new AlthingError("job.reached", "");
		},
		...node.later,
	};
	const client = { call: async (method: string, params: never) => answers[method]!(params) };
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
	const error = await trainRegistered(session, client as unknown as RpcClient, {
		...options,
		force: false,
		...flags,
	}).catch((thrown: unknown) => thrown);
	return submitted ?? error;
}

const refusesAdditive = ({ model }: RegisteredJob) => model.kind === "additive" && "policy.memory";
const withNumbers = (count: number) => ({ features: { scale: "symmetric", count, bounds: [0, 1] } });

it.each<[string, Partial<DatasetOptions>, Scripted]>([
	["additive", {}, {}],
	["additive", { format: "tfjs" }, {}],
	["additive", {}, { schema: withNumbers(128) }],
	["softmax_regression", {}, { schema: withNumbers(129) }],
	["softmax_regression", {}, { problemOf: refusesAdditive }],
	["softmax_regression", {}, { problemOf: refusesAdditive, unplanned: true }],
	["explainable_boosting", { format: "xgboost" }, {}],
	["additive", { label: "weight" }, { schema: { label: { kind: "none" } } }],
	["boosted_trees", { model: "boosted_trees" }, {}],
	["multilayer_perceptron", { hidden: 4 }, { declaredSize: 500 }],
])("submits %s for %j and %j", async (kind, flags, node) => {
	expect(await outcome(flags, node)).toMatchObject({ technique: "federated_learning", model: { kind } });
});

it.each<[number, Partial<DatasetOptions>, number]>([
	[1, { federation: undefined }, 1000],
	[0.5, {}, 1000],
	[0.2, {}, 10_000],
	[0.01, { federation: undefined }, 1_000_000],
])("samples at rate %d for %j and a size of %d", async (samplingRate, flags, declaredSize) => {
	expect(await outcome(flags, { declaredSize })).toMatchObject({ privacy: { samplingRate } });
});

it("protects the schema's persons, alone or in the federation", async () => {
	const node = { schema: { person: "patient" } };
	expect(await outcome({ sitesPerPerson: 2 }, node)).toMatchObject({
		privacy: { unit: "person", rowsPerPerson: 8, sitesPerPerson: 2 },
	});
	expect(await outcome({ federation: undefined, rowsPerPerson: 3 }, node)).toMatchObject({
		technique: "differential_privacy",
		privacy: { unit: "person", rowsPerPerson: 3 },
	});
});

it("fits the job to a budget that has just the command's epsilon left", async () => {
	const problemOf = ({ privacy }: RegisteredJob) => 0.05 + 1.15 * privacy.epsilon > 2 && "budget.exceeded";
	expect(await outcome({}, { problemOf })).toMatchObject({ privacy: { epsilon: expect.closeTo(1.68, 1) } });
});

it.each<[string, Partial<DatasetOptions>, Scripted]>([
	["federation.none", {}, { federation: null }],
	["budget.exceeded", {}, { problemOf: () => "budget.exceeded" }],
	["policy.memory", { model: "additive" }, { problemOf: refusesAdditive }],
	["policy.memory", {}, { schema: { person: "patient" }, problemOf: refusesAdditive }],
	["train.epsilon_too_small", {}, { ledgerFloor: 2 }],
	["train.bad_output", { output: join(import.meta.filename, "below") }, {}],
	["usage.invalid", {}, { schema: { label: { kind: "none" } } }],
	["usage.invalid", { rowsPerPerson: 2 }, {}],
	["usage.invalid", { sitesPerPerson: 2 }, {}],
	["data.bad_derivation", { label: "nobody" }, {}],
])("stops with %s for %j and %j, and spends nothing", async (code, flags, node) => {
	expect(await outcome(flags, node)).toMatchObject({ code, facts: { epsilonSpent: 0 } });
});

const JOB = "ab".repeat(32);
const SUBMITTED = { "job.submit": () => ({ id: JOB }) };
const PROPOSED = { state: "proposed", round: 0, rounds: 100 };

it("names whom it waits for, and how to pick the job up after Ctrl-C", async () => {
	const notes: string[] = [];
	const others = process.listeners("SIGINT");
	const status = () => {
		process.listeners("SIGINT").find((listener) => !others.includes(listener))!("SIGINT");
		return { ...PROPOSED, now: { step: "approval", message: "Waiting for North to decide" } };
	};
	expect(await outcome({}, { notes, later: { ...SUBMITTED, "job.status": status } })).toMatchObject({
		code: "train.interrupted",
		message: expect.stringContaining(`althing job watch ${JOB.slice(0, 12)} && althing model export`),
	});
	expect(notes[0]).toMatch(/^Model: additive, because it is the default/);
	expect(notes.at(-1)).toBe("Waiting for North to decide");
});

it("reports a member's refusal, which costs nothing", async () => {
	const later = {
		...SUBMITTED,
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
