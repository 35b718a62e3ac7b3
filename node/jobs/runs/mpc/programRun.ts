/** Runs an MPC program under secret sharing, garbled circuits or homomorphic encryption. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import { placesOf, resultOf } from "#src/techniques/mpc/plan.ts";
import { sizedJob } from "#src/techniques/mpc/recordCaps.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import type { MpcPlan } from "#src/techniques/mpc/stagePlan.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import type { RunKind } from "../run.ts";
import { computationRuns } from "./mpcRun.ts";

const NAME = defineRecordKind("mpc", "discard");

export function programRuns(site: LocalWork): RunKind {
	return computationRuns(NAME, site, (job, self) => {
		const spec = job.spec as ResolvedMpcJob;
		const plan = job.plan.planned as MpcPlan;
		const { parties: computing, threshold, stage } = plan;
		const parties = placesOf(spec, job.participants, plan, job.seed);
		return {
			parties,
			recipients: parties.filter((peer) => spec.results.to?.includes(peer) ?? true),
			setting: {
				spec: sizedJob(spec, plan),
				parties: computing,
				participants: parties.length,
				party: parties.indexOf(self),
				threshold,
			},
			result: (learned) => resultOf(spec, plan, parties, learned, site.headerOf(spec.data.set)),
			session: () => ({
				type: spec.protocol ?? spec.technique,
				parameters: { parties: computing, threshold, circuit: toHex(stage.hash) },
			}),
		};
	});
}
