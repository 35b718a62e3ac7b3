/** The kinds of analysis that a study can contain. */

import { type KindWithCohort, withCohort } from "../cohort/withCohort.ts";
import type { AnalysisKind, AnalysisSpec } from "../contract/kind.ts";
import { coxKind } from "../cox/kind.ts";
import { cumulativeIncidenceKind } from "../cumulativeIncidence/kind.ts";
import { glmKind } from "../glm/kind.ts";
import { withImputation } from "../imputation/imputedKind.ts";
import { kaplanMeierKind } from "../kaplanMeier/kind.ts";
import { metaAnalysisKind } from "../metaAnalysis/kind.ts";
import { propensityKind } from "../propensity/kind.ts";
import { glmDesign } from "../regression/glm.ts";
import { coxDesignOf } from "../survival/coxModel.ts";
import { tableOneKind } from "../tableOne/kind.ts";
import { withTerms } from "../terms/withTerms.ts";
import { validationKind } from "../validation/kind.ts";

const PLAIN_KINDS: Readonly<Record<AnalysisSpec["kind"], AnalysisKind>> = {
	cox: withImputation(coxKind, coxDesignOf),
	cumulative_incidence: cumulativeIncidenceKind,
	glm: withImputation(glmKind, glmDesign),
	kaplan_meier: kaplanMeierKind,
	meta_analysis: metaAnalysisKind,
	propensity: propensityKind,
	table_one: tableOneKind,
	validation: validationKind,
};

/** By the value of `kind`. */
export const KINDS = Object.fromEntries(
	Object.entries(PLAIN_KINDS).map(([name, kind]) => [name, withCohort(withTerms(kind))]),
) as Readonly<Record<AnalysisSpec["kind"], KindWithCohort>>;
