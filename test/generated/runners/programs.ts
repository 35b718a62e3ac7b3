/** Runs a job with a `program` by its real protocol, with all parties on this thread. */
import { traitsOf } from "#src/catalog/techniques.ts";
import { encryptingHost } from "#src/techniques/homomorphic/host.ts";
import { partyHost, placesOf, resultOf } from "#src/techniques/mpc/plan.ts";
import { sizedJob } from "#src/techniques/mpc/recordCaps.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import type { MpcPlan } from "#src/techniques/mpc/stagePlan.ts";
import { mpcWorkerTasks } from "#src/techniques/mpc/workerTasks.ts";
import { compute } from "../../conformance/runners/computation.ts";
import { PEERS } from "../generator/admission.ts";
import type { Planned } from "./plans.ts";
import type { LocalPart } from "./sumRounds.ts";

/** @param header the submitter's feature columns */
export async function runProgram(
	planned: Planned,
	parts: readonly LocalPart[],
	header: readonly string[] | undefined,
): Promise<object> {
	const spec = planned.spec as ResolvedMpcJob;
	const plan = planned.plan.planned as MpcPlan;
	const peers = placesOf(spec, PEERS.slice(0, parts.length), plan, new Uint8Array(32));
	const { parties, threshold } = plan;
	const setting = { spec: sizedJob(spec, plan), parties, threshold, participants: peers.length };
	const createHost = spec.technique === "secure_mpc" ? partyHost : encryptingHost;
	const hosts = await Promise.all(peers.map((_, party) => createHost({ ...setting, party })));

	const learned = await compute(hosts, 1, async (place, stage, inputs) => {
		const peer = peers[place]!;
		if (traitsOf(spec).bringsRecords?.(peer) === false && inputs.length === 0) return {};
		const { job } = parts[PEERS.indexOf(peer)]!;
		return (await mpcWorkerTasks.contribute({ ...job, spec, plan }, { stage, inputs })).result;
	});
	return resultOf(spec, plan, peers, learned, header) as object;
}
