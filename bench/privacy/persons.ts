/** Compares the accuracy of one job with privacy per person, per row, and without noise, on three daemons. */
import buildPackage from "../../scripts/builtPackage.ts";
import type { Fleet } from "../../test/daemon/fleet.ts";
import {
	accuracyOf,
	completed,
	illnessJob,
	isInCohort,
	PATIENTS_PER_HOSPITAL,
	predicted,
	startHospitals,
	visitsOf,
} from "../../test/daemon/visits.ts";
import { type Bench, median } from "../bench.ts";

const ALLOWING_NO_NOISE = {
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["distributed_gaussian", "none"] },
};

export const persons: Bench<{ runs: readonly number[] }> = {
	name: "persons",
	summary: "accuracy with privacy per person, per row, and without noise",
	options: { runs: { description: "runs of each private job, as far as the budget allows", default: [3] } },
	libraries: [],
	notes: [
		`Three hospitals have ${PATIENTS_PER_HOSPITAL} generated patients each, with 1 to 200 visits. A logistic regression is trained on a cohort at epsilon 2.`,
		"Accuracy is exact, on the cohort's visits at a fourth hospital.",
	],
	async run({ runs: [runs = 1] }) {
		await buildPackage();
		const rows = [];
		for (const unit of ["person", "record", "none"] as const) {
			const fleet = await startHospitals(unit === "person" ? unit : "record", ALLOWING_NO_NOISE);
			try {
				rows.push({ unit, ...(await accuracies(fleet, illnessJob(unit), unit === "none" ? 1 : runs)) });
			} finally {
				await fleet.end();
			}
		}
		return [{ title: "Accuracy", rows }];
	},
};

async function accuracies(fleet: Fleet, spec: Record<string, unknown>, runs: number) {
	const unseen = visitsOf(3).filter(isInCohort);
	const percents: number[] = [];
	for (let run = 0; run < runs; run++)
		percents.push(100 * accuracyOf(await predicted(fleet, await completed(fleet, spec), unseen), unseen));
	return {
		runs,
		"median %": median(percents),
		"min %": Math.min(...percents),
		"max %": Math.max(...percents),
	};
}
