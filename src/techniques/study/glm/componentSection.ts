/** What a GLM's section, methods and tidy rows say of its variance components and its clusters' own effects. */
import { listText } from "#src/jobs/results/methods.ts";
import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import type { ClusterEffects, GlmFit, VarianceComponent } from "../contract/answer.ts";
import type { Context, TidyRow } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import { countText, decimalsOf, fixed, upTo } from "../presentation/numbers.ts";

const CLUSTER_NOUNS = { site: "organizations", person: "clusters", column: "clusters" };

export function listComponentTables(fit: GlmFit, context: Context): PrintedTable[] {
	return [
		...(fit.varianceComponents ? [tabulateComponents(fit.varianceComponents.components, fit, context)] : []),
		...(fit.clusterEffects ?? [])
			.filter(({ clusters }) => clusters)
			.map((one) => tabulateEffects(one, context)),
	];
}

/** The number of persons would restate a size for which a range stands. */
function findShownCount({ cluster, clusters }: VarianceComponent, { size }: Context): number | undefined {
	return cluster === "person" && size ? undefined : clusters;
}

function tabulateComponents(
	components: readonly VarianceComponent[],
	fit: GlmFit,
	context: Context,
): PrintedTable {
	const format = (value: number) => upTo(value, decimalsOf(value, 3));
	const rows = components.flatMap((component, at) => {
		const { group, terms, standardDeviations, correlations } = component;
		const count = findShownCount(component, context);
		const heading = group === components[at - 1]?.group ? ["", ""] : [group, count ? countText(count) : ""];
		return terms.map((term, i) => [
			...(i === 0 ? heading : ["", ""]),
			term,
			format(standardDeviations[i]!),
			terms
				.slice(0, i)
				.map((other, j) => `${fixed(correlations[i]![j], 2)} with ${other}`)
				.join(", "),
		]);
	});
	rows.push(["Residual", "", "", format(Math.sqrt(fit.dispersion!)), ""]);

	const columns = ["Group", "Clusters", "Effect", "Standard deviation", "Correlation"];
	const shown = components.some(({ terms }) => terms.length > 1) ? columns.length : columns.length - 1;
	return {
		title: "Random effects",
		columns: columns.slice(0, shown),
		rows: rows.map((row) => row.slice(0, shown)),
	};
}

/** Returns the clusters in the order of their organizations' names, and within one in that of the schema. */
function nameClusters({ clusters = [] }: ClusterEffects, { nameOf }: Context) {
	return clusters
		.map((one) => ({ ...one, organization: nameOf(one.site) }))
		.sort((one, other) => one.organization.localeCompare(other.organization, "en"));
}

function tabulateEffects(effects: ClusterEffects, context: Context): PrintedTable {
	const clusters = nameClusters(effects, context);
	const hasLabels = clusters.some(({ labels }) => labels.length > 0);
	const decimals = effects.terms.map((_, j) =>
		decimalsOf(Math.max(...clusters.map(({ estimates }) => Math.abs(estimates[j]!))), 3),
	);
	return {
		title: `Predicted random effects of ${effects.group}`,
		columns: ["Organization", ...(hasLabels ? ["Cluster"] : []), ...effects.terms],
		rows: clusters.map(({ organization, labels, estimates }) => [
			organization,
			...(hasLabels ? [labels.join(":")] : []),
			...estimates.map((estimate, j) => fixed(estimate, decimals[j]!)),
		]),
	};
}

export function listComponentNotes({ varianceComponents, clusterEffects = [] }: GlmFit): string[] {
	return [
		...(varianceComponents?.method === "reml"
			? [
					"The log likelihood and the AIC are restricted (REML), so they cannot be used to compare models with different fixed terms.",
				]
			: []),
		...(clusterEffects.some(({ clusters }) => clusters)
			? [
					"The predicted random effects are conditional modes on the scale of the coefficients. They are shrunk toward 0.",
				]
			: []),
		...clusterEffects.flatMap(({ group, withheld }) =>
			withheld === undefined ? [] : [`No predicted random effects of ${group}: ${describeFinding(withheld)}`],
		),
	];
}

/** Continues "fitted the linear regression y ~ x", with a leading comma. It is empty for other models. */
export function describeComponentMethod({ varianceComponents }: GlmFit, context: Context): string {
	if (varianceComponents === undefined) return "";
	const levels = [...Map.groupBy(varianceComponents.components, ({ group }) => group)].map(
		([group, [first]]) => {
			const count = findShownCount(first!, context);
			return count === undefined ? group : `${group} (${countText(count)} ${CLUSTER_NOUNS[first!.cluster]})`;
		},
	);
	const restricted = varianceComponents.method === "reml" ? "restricted " : "";
	return `, with normal random effects for ${listText(levels)}, by ${restricted}maximum likelihood`;
}

/** A row's `group` is the grouping, and its `level` is a correlation's second effect or an effect's cluster. */
export function listComponentRows(
	{ varianceComponents, clusterEffects = [], dispersion }: GlmFit,
	context: Context,
): TidyRow[] {
	const { components = [], method: note } = varianceComponents ?? {};
	const ofComponents = components.flatMap((component, at) => {
		const { group, terms, standardDeviations, correlations } = component;
		const isFirst = group !== components[at - 1]?.group;
		return [
			...(isFirst ? [{ quantity: "clusters", group, estimate: findShownCount(component, context) }] : []),
			...terms.flatMap((term, i) => [
				{ quantity: "standardDeviation", group, term, estimate: standardDeviations[i], note },
				...terms.slice(0, i).map((level, j) => ({
					quantity: "correlation",
					group,
					term,
					level,
					estimate: correlations[i]![j],
					note,
				})),
			]),
		];
	});
	const residual = varianceComponents && {
		quantity: "standardDeviation",
		group: "Residual",
		estimate: Math.sqrt(dispersion!),
		note,
	};
	const ofEffects = clusterEffects.flatMap((effects) =>
		nameClusters(effects, context).flatMap(({ organization, labels, estimates }) =>
			effects.terms.map((term, j) => ({
				quantity: "randomEffect",
				group: effects.group,
				term,
				level: [organization, ...labels].join(":"),
				estimate: estimates[j],
			})),
		),
	);
	return [...ofComponents, ...(residual ? [residual] : []), ...ofEffects];
}
