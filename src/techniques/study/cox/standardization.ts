/** How a Cox model is standardized. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { CoxFit } from "../contract/answer.ts";
import { averageCox, OWN_VALUES } from "../risks/coxAverages.ts";
import type { Averaging } from "../risks/withStandardization.ts";
import { coxDesignOf } from "../survival/coxModel.ts";
import type { CoxSpec } from "../survival/survivalKeys.ts";

export const coxAveraging: Averaging<CoxSpec, CoxFit> = {
	buildDesign(spec, setting) {
		if (spec.competing !== undefined || spec.splitAt !== undefined)
			throw refuseJob(
				`\`standardize\` cannot be combined with \`${spec.competing ? "competing" : "splitAt"}\`. Remove one of the two.`,
			);
		if (spec.times === undefined)
			throw refuseJob(
				"`standardize` needs the times at which to compare the risks. Add them, as in `times: [365]`.",
			);

		const design = coxDesignOf(spec, setting);
		if (design.start === undefined) return design;
		throw refuseJob(
			"`standardize` cannot be combined with Surv(start, stop, event), whose rows are not followed from time 0. Remove one of the two.",
		);
	},
	variesSlopes: () => true,
	measure: ({ times, baseline }, { strata }) => ({
		times: times!.length,
		further: baseline === "common" ? Math.max(1, strata.length) : OWN_VALUES,
	}),
	average: (fit, result, { horizon }) => averageCox(fit, result, horizon),
	reveals: ({ baseline }) =>
		baseline === "common"
			? [
					"for each scenario, time and stratum, the sum of those derivatives, which in a small stratum can be a single record's value",
				]
			: [
					"for each scenario and time, the variance that the organizations' own baseline hazards add, and for each time the number of records in organizations or strata whose follow-up ends before it, which can be one organization's number of records",
				],
};
