/** What random slopes, nested levels and reported effects add to a model's sums, as noun phrases for the statement. */
import type { ClusterUse } from "../contract/spec.ts";
import type { StudySetting } from "../contract/table.ts";
import { textOf } from "../formula/syntax.ts";
import { reportsEffects } from "./clusterEffects.ts";
import { hasComponents } from "./clusterTerm.ts";
import { classifyGrouping, type Grouping } from "./groupings.ts";
import { readLevels, type StatedLevel } from "./randomTerms.ts";

interface Model {
	readonly formula: string;
	readonly clusterEffects?: boolean | undefined;
}

const TOTALS = "totals of the outcome and of every term";
const SLOPE_TOTALS = `${TOTALS}, and of their products with each random slope's variable`;

export function describeComponentSums(formula: string, setting: StudySetting): string[] {
	const levels = readLevels(formula, setting);
	const [one, other] = levels.map(({ grouping }) => grouping.name);
	return [
		"the part of the log likelihood that depends on the weights alone",
		...levels.map((level) => describeLevel(level, setting)),
		...(other === undefined
			? []
			: [
					`because ${one} and ${other} are nested, the number of their combinations, the number of persons with records in several clusters, and at every step, sums of products of the totals of any two inner clusters that share an outer cluster. With few outer clusters, these show which inner clusters belong together`,
				]),
	];
}

function hasSlopes({ terms }: StatedLevel): boolean {
	return terms.some(({ bar }) => textOf(bar.left) !== "1");
}

function describeLevel(level: StatedLevel, { smallestCell }: StudySetting): string {
	const { name, hasPerson } = level.grouping;
	const start = `because of the random effects of ${name}, the number of clusters with complete records (but no label)`;
	const steps = `at every step, sums over the clusters of functions of their own ${hasSlopes(level) ? SLOPE_TOTALS : TOTALS}`;
	if (hasPerson) {
		const counts = `${start}, the number of persons who have more records than random effects, the number in whom each random slope's variable varies, and ${steps}`;
		return hasSlopes(level)
			? `${counts}. These can be solved for one person's totals if that person has unique values of a random slope's variable, such as unique times of visits, especially if the values are extreme or there are few persons. If that person has no more records than random effects, the totals reveal each record`
			: `${counts}. These can be solved for one person's totals if nobody else has as many records`;
	}

	const counts = `${start}, how many organizations have too many clusters or fewer than ${smallestCell} records or persons, the number of records that remain after subtracting one for each random effect of each cluster, the number of records or persons in clusters with fewer than ${smallestCell}`;
	if (!hasSlopes(level))
		return `${counts}, and ${steps}. These can be solved for the size and the totals of any cluster whose size is unique, even if it is a single record. With few clusters, they can be solved for the totals of each. A cluster's size can identify it`;
	return `${counts} or in groups of that size that differ from the rest of their cluster in a random slope's variable, the numbers of clusters in which each such variable varies and is not 0, and ${steps}. A random slope makes nearly every cluster unique, so these can be solved for the totals of each of a few clusters, and for those of an unusual one among many. For a yes-no slope, they are the totals of each group within the cluster, even if it is a single record`;
}

function listReported(model: Model, setting: StudySetting): Grouping[] {
	return readLevels(model.formula, setting)
		.map(({ grouping }) => grouping)
		.filter((grouping) => reportsEffects(grouping, model));
}

export function describeEffectSums(model: Model, setting: StudySetting): string[] {
	return listReported(model, setting).map((grouping) => {
		const whose =
			grouping.columns.length === 0
				? "each organization, by name"
				: `each cluster of ${grouping.name}, with its label and its organization's name`;
		return `the predicted random effects of ${whose}, which show how its outcomes differ from the others'. They are withheld if any cluster has fewer than ${setting.smallestCell} records or persons, or if so few differ from the rest of their cluster in the outcome or in a random slope's variable; the number of organizations with such a cluster is revealed`;
	});
}

/** Admits the worst of what this file describes, for a model of any kind. */
export function listComponentHeadlines(model: Model & ClusterUse, setting: StudySetting): string[] {
	if (model.clusters !== "intercepts") return [];
	const levels = hasComponents(model.formula) ? readLevels(model.formula, setting) : [];
	return [
		...levels.map(describeWorst),
		...listReported(model, setting).map(({ name, columns }) =>
			columns.length === 0
				? "each organization's predicted random effects, by name"
				: `the predicted random effects of each cluster of ${name}, by name`,
		),
	];
}

function describeWorst(level: StatedLevel): string {
	const { grouping } = level;
	const worst = {
		site: "each organization's own totals",
		person: hasSlopes(level)
			? "the totals or the records of a person with unusual values of a random slope's variable"
			: "the totals of a person with an unusual number of records",
		column:
			"the totals of an unusual cluster, or of every cluster if there are few, even if a cluster is a single record",
	}[classifyGrouping(grouping)];
	return `with random effects of ${grouping.name}, ${worst}`;
}

/** Whether the random terms show an organization's own totals, or those of its named clusters. */
export function showsOwnEffects(model: Model & ClusterUse, setting: StudySetting): boolean {
	if (model.clusters !== "intercepts") return false;
	return readLevels(model.formula, setting).some(
		({ grouping }) => classifyGrouping(grouping) === "site" || reportsEffects(grouping, model),
	);
}
