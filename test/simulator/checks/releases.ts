/** Counts the noised contributions that left each node, and what they cost, from the packets alone. */
import type { Site } from "../runtime/index.ts";
import { calibrateMu } from "./accountant.ts";
import type { JobTraffic, RoundTraffic, SignedJob, Vector } from "./observe/traffic.ts";
import type { Witness } from "./observe/witness.ts";

/** A job keeps a part of its budget for rounding and slack, so its noise is slightly larger than it states. */
const USED_SHARE = 0.97;

export interface Release {
	readonly site: Site;
	readonly file: string;
	readonly job: string;
	readonly round: number;
	readonly atMs: number;
	/** Its cost for a held-out record. 0 if the signed job does not determine it. */
	readonly squaredMu: number;
}

/** Returns all releases, oldest first. */
export function listReleases({ traffic, world, run }: Witness): Release[] {
	const releases: Release[] = [];
	for (const job of traffic.jobs.values()) {
		const { spec, id } = job;
		const { epsilon, delta } = spec?.privacy ?? spec?.query?.privacy ?? {};
		if (spec === undefined || epsilon === undefined || delta === undefined) continue;

		const whole = calibrateMu(USED_SHARE * epsilon, delta) ** 2;
		// In a training or its measurement, a repeated round is paid for by a later one of pure noise (CHG-13).
		const isOfFile = !run.history.datasets.some(({ name }) => name === spec.data.set);
		const mayOmitRecords = isOfFile || spec.technique === "federated_learning";
		for (const [round, sum] of job.rounds)
			for (const { site, atMs } of listContributions(sum, hasSumsOfTwo(job) && !mayOmitRecords)) {
				const file =
					world.findFile(site, spec.data.set, job.beganAtMs) ?? world.findFile(site, spec.data.set, atMs);
				if (file !== undefined)
					releases.push({ site, file, job: id, round, atMs, squaredMu: whole * findShare(spec, round) });
			}
	}
	return releases.sort((a, b) => a.atMs - b.atMs);
}

function hasSumsOfTwo({ spec }: JobTraffic): boolean {
	return spec?.aggregation?.minimumSurvivors === 2;
}

/**
 * Under masks, only the decided iteration opens, and so a round releases one contribution (CHG-7). In sums of two, a
 * partner can read every vector, and each run of the node draws new noise (CHG-5, CHG-8).
 */
function listContributions({ vectors, opened }: RoundTraffic, isReadable: boolean): Vector[] {
	// A fast session is iteration 0, and opens without messages of its own.
	const decided = opened.size > 0 ? opened : new Set([0]);
	const sent = [...vectors.values()].filter(({ iteration }) => isReadable || decided.has(iteration));
	const groups = Map.groupBy(sent, ({ site, life }) => `${site.name} ${isReadable ? life : 0}`);
	return [...groups.values()].map(([first]) => first!);
}

/** Returns the share of a job's squared mu that one round spends on held-out records, which are never sampled. */
function findShare({ technique, training }: SignedJob, round: number): number {
	if (technique === "query") return round === 0 ? 1 : 0;
	if (technique !== "federated_learning" || training?.finalEvaluationShare === undefined) return 0;
	const { rounds, finalEvaluationShare } = training;
	return round === rounds ? finalEvaluationShare : (1 - finalEvaluationShare) / rounds;
}
