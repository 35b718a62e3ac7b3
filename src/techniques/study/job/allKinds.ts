/** The kinds of analysis. To add one, export it here. Everything else finds it through kinds.ts. */

export { aftKind } from "../aft/kind.ts";
export { coxKind } from "../cox/kind.ts";
export { cumulativeIncidenceKind } from "../cumulativeIncidence/kind.ts";
export { eventRatesKind } from "../eventRates/kind.ts";
export { glmKind } from "../glm/kind.ts";
export { kaplanMeierKind } from "../kaplanMeier/kind.ts";
export { metaAnalysisKind } from "../metaAnalysis/kind.ts";
export { multinomialKind } from "../multinomial/kind.ts";
export { ordinalKind } from "../ordinal/kind.ts";
export { performanceKind } from "../performance/kind.ts";
export { propensityKind } from "../propensity/kind.ts";
export { tableOneKind } from "../tableOne/kind.ts";
export { twoByTwoKind } from "../twoByTwo/kind.ts";
export { validationKind } from "../validation/kind.ts";
