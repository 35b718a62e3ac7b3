/** The analysis `cumulative_incidence`. */
import type { CumulativeIncidence } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { CURVE_SUMS, curveNeeds, curvesReveal } from "../kaplanMeier/kind.ts";
import { listCurveSets } from "../summedSets.ts";
import { exactIncidence, incidenceRecordsOf, statusOf } from "../survival/cumulativeIncidence.ts";
import { type CumulativeIncidenceSpec, cumulativeIncidenceKeys } from "../survival/survivalKeys.ts";
import { cumulativeIncidenceCells, cumulativeIncidencePresentation } from "./section.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		cumulative_incidence: CumulativeIncidence;
	}
}

export const cumulativeIncidenceKind: AnalysisKind<CumulativeIncidenceSpec, CumulativeIncidence> = {
	keys: cumulativeIncidenceKeys,
	budgetWeight: 1,
	resolved: (spec, setting) => ({ ...spec, censored: statusOf(spec, setting).levels[0]! }),
	columns: (spec, setting) => incidenceRecordsOf(spec, setting).columns,
	needs: (spec, setting) => curveNeeds(incidenceRecordsOf(spec, setting)),
	exact: exactIncidence,
	reveals: (spec, setting) => curvesReveal(spec, setting, `its level of ${spec.event}, however rare`),
	disclosedAs: CURVE_SUMS,
	summed: (spec, setting) => listCurveSets(spec, setting, incidenceRecordsOf),
	smallCells: cumulativeIncidenceCells,
	presentation: cumulativeIncidencePresentation,
	loadReport: async () => (await import("./report.ts")).cumulativeIncidenceReport,
};
