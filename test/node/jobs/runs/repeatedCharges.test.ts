/** Attempts that may have been answered stay charged, and an earlier version's job that they took above its epsilon says so. */
import { expect, it, onTestFinished, vi } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { PsiKeys } from "#node/jobs/runs/psi/psiKeys.ts";
import { SharedTrainingWork } from "#node/jobs/runs/training/sharedTrainingWork.ts";
import { LocalWork } from "#node/jobs/tasks/localWork.ts";
import { findJobVersion } from "#node/store/auditLog/jobVersion.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { ComputingNodes } from "./computingNodes.ts";

vi.mock("#node/store/auditLog/jobVersion.ts", () => ({ findJobVersion: vi.fn(async () => undefined) }));

const FILE = `
name: common-patients
technique: psi
data: { set: patients, maximumRecords: 1000 }
privacy: { mechanism: site_gaussian, epsilon: 1, delta: 1.0e-6 }
results: { kind: count }
`;

const cost = {
	dataset: "patients",
	partition: "train",
	event: gaussian(2),
	extraDelta: 0,
	round: 0,
} as const;

it.each([
	["PSI", (site: LocalWork) => new PsiKeys(site).settle("job", 1)],
	[
		"training under secret sharing",
		(site: LocalWork) =>
			new SharedTrainingWork(site).settle("job", {
				round: 0,
				attempt: 1,
				outcome: "released",
				survivors: [site.self],
			}),
	],
])("%s refunds no earlier attempt", async (_, settle) => {
	const journal = { append: async () => 0 };
	const budgets = new Budgets({ journal, records: [], defaults: { epsilon: 8, delta: 1e-5 } });
	await budgets.openAccount("patients");
	for (const attempt of [0, 1])
		await budgets.charge([{ ...cost, jobId: "job", attempt, chargeId: `charge-${attempt}` }]);
	const store = { collection: () => undefined };
	const siteStates = { settle: async () => {} };
	await settle(new LocalWork({ self: { peer: "self" }, budgets, store, siteStates } as never));
	expect(budgets.ledger.chargesOf("job", 0).map(({ state }) => state)).toEqual(["held", "released"]);
});

it("reports the excess of an earlier version's PSI job that ended without a result", {
	timeout: 60_000,
}, async () => {
	const description = datasetSchemaShape.parse({
		name: "patients",
		key: "name",
		label: { kind: "none" },
		features: { scale: "none", columns: { age: { kind: "number", bounds: [0, 1] } } },
	});
	const dataset = {
		features: new Float32Array(1),
		labels: new Float32Array(1),
		rows: 1,
		columns: ["age"],
		labelNames: [],
		keys: ["ann"],
	};
	const patients = { description, dataset };
	// The second organization leaves the job to a person, so that it never begins.
	const all = await ComputingNodes.open(
		"psi",
		[{ patients }, { patients }],
		[{}, { autoApproveJobs: false }],
	);
	onTestFinished(() => all.close());
	const { jobs, budgets } = all.nodes[0]!;
	const { id } = await all.submit(FILE);
	expect((await jobs.show({ job: id })).notices).toBeUndefined();
	await budgets.charge([{ ...cost, jobId: id, attempt: 0, chargeId: "again" }]);
	await jobs.abort({ job: id, reason: "asked too often" });
	await vi.waitUntil(async () => (await jobs.show({ job: id })).state === "aborted");
	expect((await jobs.show({ job: id })).notices).toBeUndefined();

	vi.mocked(findJobVersion).mockResolvedValue("0.5.0");
	const { notices, codedNotices } = await jobs.show({ job: id });
	expect(notices).toEqual([expect.stringContaining("more than the 1 it states")]);
	expect(codedNotices).toContainEqual({ code: "job.epsilon_exceeded", message: notices![0] });
});
