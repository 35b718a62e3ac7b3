/** The federation that the dashboard is tested and pictured in. */
import { digitsJob, Fleet, type NodeSettings } from "../fleet.ts";

export const ORGANIZATIONS = ["Northfield Hospital", "Lakeside Clinic", "St. Brigid's Institute"] as const;

/** Three members with a third of the digits each. Node 0 asks a person about others' jobs; they accept by policy. */
export async function foundFederation(dashboard?: NodeSettings["dashboard"]): Promise<Fleet> {
	const fleet = await Fleet.start(ORGANIZATIONS.length, (index) => ({
		organization: ORGANIZATIONS[index]!,
		budgets: { epsilon: 24, delta: 1e-5 },
		policy: { autoApproveJobs: index !== 0 },
		dashboard: index === 0 ? dashboard : undefined,
	}));
	try {
		await fleet.node(0).call("federation.create", { name: "imaging-network", rules: {} });
		for (const node of fleet.nodes.slice(1)) await fleet.join(fleet.node(0), node);
		await fleet.connected();
		await fleet.addDigits();
		for (const node of fleet.nodes.slice(1)) await node.call("data.publish", { name: "digits-8x8" });
		return fleet;
	} catch (error) {
		await fleet.end();
		throw error;
	}
}

type JobOptions = Parameters<typeof digitsJob>[0];

/** Node 1 proposes a job. Resolves with its id once it waits for a decision at node 0. */
export async function proposeJob(fleet: Fleet, options: JobOptions): Promise<string> {
	const { id } = await fleet
		.node(1)
		.call("job.submit", { spec: digitsJob({ phaseTimeoutMs: 10_000, ...options }) });
	await fleet.node(0).untilEvent("job.approval_wanted", ({ job }) => job === id);
	return id;
}

/** Resolves with the job's id once it is completed at node 0. */
export async function completeJob(fleet: Fleet, options: JobOptions): Promise<string> {
	const job = await proposeJob(fleet, options);
	await fleet.node(0).call("job.approve", { job });
	await fleet.node(0).untilCompleted(job);
	return job;
}
