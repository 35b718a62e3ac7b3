/** Says where a result differs from that of the same formula in R, on the pooled records. */
import type { AnalysisResult, CumulativeIncidence, Curve, GlmFit, KaplanMeier } from "../contract/answer.ts";
import type { SplineTerm } from "../contract/modelTerms.ts";
import { findColumn, SITE } from "../formula/columns.ts";
import { parseExpression } from "../formula/parse.ts";
import { isCall } from "../formula/syntax.ts";
import { findGrain } from "../survival/grain.ts";
import type { Context } from "./context.ts";

export function listCaveats(result: AnalysisResult, context: Context): string[] {
	if ("isGrouped" in result) return [describeRoundedCurves(result, context)];

	const { splines = [], polynomials = [] } = result as Partial<GlmFit>;
	const rounded = polynomials
		.filter(({ columns }) => columns[0]![1] !== 1)
		.map(
			({ term }) =>
				`${term} is orthogonal on rounded moments of the selected records, so its coefficients differ from R's. Its joint test and the predictions do not.`,
		);
	return [...describeSplitClusters(result, context), ...splines.flatMap(describeOtherKnots), ...rounded];
}

function describeRoundedCurves(result: KaplanMeier | CumulativeIncidence, context: Context): string {
	const { curves } = "causes" in result ? result.causes[0]! : result;
	const steps = new Set(curves.map((curve) => `${findPercentStep(curve, context)}%`));
	const compared = "riskContrasts" in result ? ", and so do the comparisons of risks and their p-values" : "";
	return `For privacy, the curves' estimates are rounded to multiples of ${[...steps].join(" or ")}, by the size of their group. Their intervals allow for that${compared}.`;
}

/** Returns the percentage points to which a grouped curve is rounded. */
export function findPercentStep({ records }: Curve, { setting }: Context): number {
	return findGrain((100 * setting.smallestCell) / records);
}

/** No organization sees another's labels, so a cluster always lies within one. */
function describeSplitClusters(result: AnalysisResult, context: Context): string[] {
	const groups = result.contributors === 1 ? [] : listClusterGroups(result as Partial<GlmFit>, context);
	if (groups.length === 0) return [];
	return [
		`Clusters with the same value of ${groups.join(" or ")} at different organizations count as different clusters.`,
	];
}

/** Leaves out the organization, and the groups that the formula nests in it. */
function listClusterGroups(fit: Partial<GlmFit>, { setting, isPrivate }: Context): string[] {
	const { randomIntercepts, varianceComponents, errorClusters, clusterStrata, errors } = fit;
	// A private study states how many organizations may hold one person.
	const clustersErrorsByPerson = errors === "clustered" && errorClusters === undefined && !isPrivate;
	const isByPerson = clustersErrorsByPerson || randomIntercepts?.cluster === "person";
	const isSite = (name: string) =>
		name === SITE || (name === "site" && findColumn(setting, name) === undefined);
	const groups = [
		randomIntercepts?.column,
		...(varianceComponents?.components ?? []).map(({ group }) => group),
		clusterStrata?.column,
		errorClusters?.column,
		isByPerson ? (setting.personColumn ?? "the person's identifier") : undefined,
	].filter((group) => group !== undefined);
	return [...new Set(groups)].filter((group) => !group.split(":").some(isSite));
}

/** Without interior knots, a spline is a straight line wherever its boundary knots are. */
function describeOtherKnots({ term, variable, knots, boundaryKnots, placement }: SplineTerm): string[] {
	const call = parseExpression(term, "formula");
	const statesBoundary = isCall(call, "ns") && call.args.some(({ name }) => name === "Boundary.knots");
	if (knots.length === 0 || (placement === "formula" && statesBoundary)) return [];

	const write = (values: readonly number[]) =>
		`c(${values.map((one) => Number(one.toPrecision(10))).join(", ")})`;
	return [
		`R would choose other knots for ${term}, and so give other estimates and p-values; for the same fit in R, write ns(${variable}, knots = ${write(knots)}, Boundary.knots = ${write(boundaryKnots)}).`,
	];
}
