import { expect, it, vi } from "vitest";
import { Evaluations } from "../../../../node/analysis/evaluation/evaluations.ts";
import type { CallContext } from "../../../../node/api/call.ts";
import { catalog } from "../../../../src/data/catalog.ts";

const auditor = { caller: { role: "auditor", tokenName: "ada" } } as CallContext;

function node() {
	const registered = (name: string) => ({
		...catalog.get(name)!,
		name,
		path: "/records.csv",
		columns: ["arm", "age", "months"],
	});
	const data = { set: "simulated-trial", ...registered("simulated-trial") };
	const [append, testMetrics, comparison] = [vi.fn(), vi.fn(), vi.fn()];
	const evaluations = new Evaluations({
		audit: { append },
		models: { find: async () => ({ record: { id: "m-r1" }, spec: { data }, model: { portable: vi.fn() } }) },
		datasets: { require: registered, source: registered, streams: { testMetrics, comparison }, get() {} },
		budgets: { ledger: { registrationOfJob() {} } },
	} as never);
	return { evaluations, append, testMetrics, comparison };
}

it("logs who has the records read, before they are", async () => {
	const { evaluations, append, testMetrics } = node();
	await evaluations.evaluate({ job: "m-r1", by: "arm" }, auditor);
	expect(append.mock.lastCall).toMatchObject([
		{ type: "data.used", actor: "ada", facts: { use: "evaluation" } },
	]);
	expect(append).toHaveBeenCalledBefore(testMetrics);
	expect(testMetrics.mock.lastCall?.[1].by).toEqual({ column: "arm", categories: ["control", "treatment"] });
});

it.each([
	["auditor", "Age"],
	["privacy_officer", "points"],
])("lets the role %s compare with column %s", async (role, name) => {
	const { evaluations, comparison } = node();
	await evaluations.evaluate({ job: "m-r1", againstColumn: name }, { caller: { role } } as CallContext);
	expect(comparison.mock.lastCall?.[0].question.rival).toEqual({ kind: "column", name });
});

it.each([
	["rpc.forbidden", { againstColumn: "points" }],
	["rpc.forbidden", { by: { column: "age", edges: [61, 62] } }],
	["evaluation.other_records", { dataset: "spambase" }],
	["query.unknown_column", { by: "sex" }],
])("refuses with %s, and reads nothing", async (code, keys) => {
	const { evaluations, testMetrics } = node();
	await expect(evaluations.evaluate({ job: "m-r1", ...keys }, auditor)).rejects.toMatchObject({ code });
	expect(testMetrics).not.toHaveBeenCalled();
});
