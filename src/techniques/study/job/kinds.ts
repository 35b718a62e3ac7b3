/** The kinds of analysis that a study can contain. */

import { type KindWithCohort, withCohort } from "../cohort/withCohort.ts";
import type { AnalysisKind, AnalysisSpec } from "../contract/kind.ts";
import { withImputation } from "../imputation/imputedKind.ts";
import { coxKind } from "../kinds/coxKind.ts";
import { cumulativeIncidenceKind } from "../kinds/cumulativeIncidenceKind.ts";
import { glmKind } from "../kinds/glmKind.ts";
import { kaplanMeierKind } from "../kinds/kaplanMeierKind.ts";
import { metaAnalysisKind } from "../kinds/metaAnalysisKind.ts";
import { propensityKind } from "../kinds/propensityKind.ts";
import { tableOneKind } from "../kinds/tableOneKind.ts";
import { validationKind } from "../kinds/validationKind.ts";
import { glmDesign } from "../regression/glm.ts";
import { coxDesignOf } from "../survival/coxModel.ts";
import { withTerms } from "../terms/withTerms.ts";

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
