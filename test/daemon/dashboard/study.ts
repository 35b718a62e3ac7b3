/** A paper's study of ten analyses among the {@link foundClinics}. The last selects no patient, and is refused. */
import type { JsonObject } from "#node/api/common.ts";
import type { Fleet } from "../fleet.ts";

const ADJUSTED = "hormon + age + size + nodes + chemo";
const CURVES = { kind: "kaplan_meier", by: "hormon", times: [1826, 3652] };

const STUDY = {
	description: "Hormone therapy (IRB 2027-014): survival after breast cancer surgery",
	technique: "study",
	waitFor: "all",
	data: { set: "rotterdam", derive: { receptive: { expression: "er >= 10 or pgr >= 10" } } },
	privacy: { mechanism: "none" },
	labels: {
		age: "Age at surgery",
		meno: "After menopause",
		size: "Tumor size, mm",
		nodes: "Positive nodes",
		chemo: "Chemotherapy",
		receptive: "Receptor positive",
		dtime: "Survival time",
		rtime: "Time to relapse",
		hormon: { label: "Hormone therapy", levels: { no: "Untreated", yes: "Treated" } },
	},
	analyses: [
		{ kind: "table_one", by: "hormon", columns: ["age", "meno", "size", "nodes", "chemo", "receptive"] },
		{ ...CURVES, name: "survival", time: "dtime", event: "death" },
		{ ...CURVES, name: "recurrence", time: "rtime", event: "recur" },
		{ kind: "cox", name: "main", formula: `Surv(dtime, death) ~ ${ADJUSTED}`, proportionalHazardsTest: true },
		{ kind: "cox", name: "node-positive", where: "nodes > 0", formula: `Surv(dtime, death) ~ ${ADJUSTED}` },
		{ kind: "cox", name: "spline", formula: "Surv(rtime, recur) ~ hormon + ns(age, 3) + nodes" },
		{ kind: "glm", name: "treatment", formula: "hormon ~ age + size + nodes + receptive" },
		{ kind: "glm", name: "nodes", formula: "nodes ~ age + size" },
		{ kind: "meta_analysis", formula: "Surv(dtime, death) ~ hormon + age + nodes" },
		{ kind: "glm", name: "oldest", where: "age > 95", formula: "death ~ nodes" },
	],
};

/** Node 0 proposes the study. Resolves with its id once it waits for a decision at node 2. */
export async function proposeStudy(fleet: Fleet, name: string, changes: JsonObject = {}): Promise<string> {
	const { id } = await fleet.node(0).call("job.submit", { spec: { name, ...STUDY, ...changes } });
	await fleet.node(2).untilEvent("job.approval_wanted", ({ job }) => job === id);
	return id;
}

/** Approves a proposed study wherever it waits, and resolves once it is completed at node 2. */
export async function completeStudy(fleet: Fleet, job: string): Promise<void> {
	for (const node of fleet.nodes.slice(0, 3)) {
		await node.untilJob(job, () => true);
		await node.until("the approval", async () => {
			const { requests } = await node.call("inbox.list", {});
			if (requests.some(({ id }) => id === job)) await node.call("job.approve", { job });
			return (await node.call("job.status", { job })).decision === "accepted" || undefined;
		});
	}
	await fleet.node(2).untilCompleted(job);
}
