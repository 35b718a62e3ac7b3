/** Makes a federation of four use its protocols, so that their messages can be recorded. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { digitsJob, type Fleet } from "../../test/daemon/fleet.ts";
import { addSlices, STUDY } from "../../test/daemon/rollingUpgrade.ts";
import { ROOT } from "./earlierBuild.ts";

export const POLICY = { techniques: ["federated_learning", "secure_mpc", "psi", "study"] };

const RULES = {
	minimumCohort: 2,
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
};

/** Returns a shipped job, cut to two rounds. */
async function shipped(name: string): Promise<Record<string, unknown>> {
	const job = parse(await readFile(join(ROOT, "configs/jobs", `${name}.yaml`), "utf8"));
	return job.training ? { ...job, training: { ...job.training, rounds: 2 } } : job;
}

async function addKeys({ nodes }: Fleet): Promise<void> {
	const features = { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } };
	const description = { name: "keys", key: "id", label: { kind: "none" }, features };
	for (const [index, node] of nodes.entries()) {
		const path = join(node.directory, "keys.csv");
		const rows = Array.from({ length: 30 }, (_, row) => `key${row + index},${row}`);
		await writeFile(path, ["id,age", ...rows].join("\n"));
		await node.call("data.add", { name: "keys", path, description });
	}
}

/** @returns an unused ticket */
export async function exercise(fleet: Fleet): Promise<string> {
	const [first, second] = [fleet.node(0), fleet.node(1)];
	await fleet.found(RULES);
	await Promise.all([fleet.addDigits(), addSlices(fleet, "breast-cancer"), addKeys(fleet)]);
	await addSlices(fleet, STUDY.data.set);
	await first.call("data.publish", { name: "breast-cancer", accept: true });
	const psi = { name: "psi", technique: "psi", privacy: { mechanism: "none" } };
	const names = ["digits-norm-bound", "digits-gossip", "mpc-mean"];
	const robustness = { mode: "secret_sharing", rule: "coordinate_median", attackers: 1 };
	const study = { ...(await shipped("study")), data: STUDY.data };
	const jobs = [
		digitsJob({ rounds: 2, phaseTimeoutMs: 20_000 }),
		...(await Promise.all(names.map(shipped))),
		{ ...(await shipped("digits-secret-sharing")), robustness },
		{ ...psi, data: { set: "keys", from: [first.peer, second.peer] } },
		{ ...psi, protocol: "multi_party", data: { set: "keys", from: fleet.nodes.map(({ peer }) => peer) } },
		{ ...study, name: "exact-study" },
		{ ...study, name: "private-study", privacy: { mechanism: "distributed_gaussian", epsilon: 1 } },
	];
	for (const spec of jobs) {
		const { id, name } = await first.call("job.submit", { spec });
		const { state, reason } = await first.untilJob(id, (job) =>
			["completed", "failed", "rejected"].includes(job.state),
		);
		if (state !== "completed") throw new Error(`job ${name} is ${state}: ${reason}`);
		console.log(`ran ${name}`);
	}
	const { id } = await first.call("job.submit", { spec: digitsJob({ rounds: 500, epsilon: 1 }) });
	await first.call("job.abort", { job: id });
	await second.untilJob(id, ({ state }) => state === "aborted");
	return (await first.call("federation.invite", { organization: "Newcomer" })).ticket;
}
