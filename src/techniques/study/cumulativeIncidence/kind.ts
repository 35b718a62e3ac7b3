/** The analysis `cumulative_incidence`. */
import type { CumulativeIncidence } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { curveNeeds, curvesReveal } from "../kaplanMeier/kind.ts";
import { exactIncidence, incidenceRecordsOf, statusOf } from "../survival/cumulativeIncidence.ts";
import { type CumulativeIncidenceSpec, cumulativeIncidenceKeys } from "../survival/survivalKeys.ts";

export const cumulativeIncidenceKind: AnalysisKind<CumulativeIncidenceSpec, CumulativeIncidence> = {
	keys: cumulativeIncidenceKeys,
	budgetWeight: 1,
	resolved: (spec, setting) => ({ ...spec, censored: statusOf(spec, setting).levels[0]! }),
	columns: (spec, setting) => incidenceRecordsOf(spec, setting).columns,
	needs: (spec, setting) => curveNeeds(incidenceRecordsOf(spec, setting)),
	exact: exactIncidence,
	reveals: (spec, setting) => curvesReveal(spec, setting, `its level of ${spec.event}, however rare`),
};
