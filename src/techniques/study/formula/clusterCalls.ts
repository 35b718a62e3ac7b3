/** The parts of a formula that name clusters within organizations: `cluster()`, and a cluster column in `strata()`. */

import { formatOption } from "#src/shell.ts";
import { describeMisspelling } from "#src/yaml/nearest.ts";
import type { StudySetting } from "../contract/table.ts";
import { choicesFor, findClusterColumn, findColumn, SITE } from "./columns.ts";
import { argumentsOf, invalid, isCall, type Syntax, textOf } from "./syntax.ts";

/** Returns the calls among the terms of a formula's right side. */
export function callsIn(node: Syntax): Syntax[] {
	if (node.kind === "binary") return [node.left, node.right].flatMap(callsIn);
	if (node.kind === "group" || node.kind === "unary") return callsIn(node.operand);
	return node.kind === "call" ? [node] : [];
}

/**
 * Returns the name of the cluster column that a node stands for.
 * @param otherwise the sentence that says what else to write
 * @throws AlthingError `job.invalid`, which says how to declare the column
 */
export function requireClusterColumn(node: Syntax, setting: StudySetting, otherwise: string): string {
	if (node.kind !== "name")
		throw invalid(node, `Name one column that the schema lists under \`clusters\`. ${otherwise}`);
	const declared = findClusterColumn(setting, node.name);
	if (declared !== undefined) return declared.name;

	const { clusterColumns } = setting;
	if (clusterColumns?.includes(node.name)) throw invalid(node, `Add "${node.name}" to data.features.`);
	const column = findColumn(setting, node.name);
	if (column === undefined && clusterColumns !== undefined)
		throw invalid(
			node,
			`The schema has no cluster column "${node.name}". ${choicesFor(node.name, clusterColumns)} ${otherwise}`,
			describeMisspelling(node.name, clusterColumns),
		);

	const mayStay = column === undefined || (column.kind === "category" && !column.hashed && !column.codes);
	throw invalid(
		node,
		`The groups of ${textOf(node)} may span organizations. ${otherwise} If each group belongs to a single organization, add \`clusters: [${node.name}]\` to the schema${mayStay ? "" : ", remove the column from `features`,"} and register the dataset again. For a testnet, pass ${formatOption("--cluster", node.name)}, or \`clusters\` in a notebook.`,
	);
}

/**
 * Returns the column in `cluster()`, or `site()`.
 * @throws AlthingError `job.invalid`
 */
export function findErrorClusters(variables: readonly Syntax[], setting: StudySetting): string | undefined {
	const [call, second] = variables.filter((node) => isCall(node, "cluster"));
	if (call === undefined) return undefined;
	if (second !== undefined)
		throw invalid(second, "Only one cluster() term is supported. Keep the one with the larger clusters.");

	const [node] = argumentsOf(call, ["x"], "Write cluster(hospital) or cluster(site()).") as [Syntax];
	const keyword = node.kind === "name" && findColumn(setting, node.name) === undefined ? node.name : "";
	if (keyword === setting.personColumn || keyword === "person")
		throw invalid(
			call,
			"Standard errors are already clustered by person whenever the schema names a person column. Remove the term.",
		);
	if (textOf(node) === SITE || keyword === "site") return SITE;
	return requireClusterColumn(
		node,
		setting,
		"For organizations, write cluster(site()), and for persons, set the schema's key `person`.",
	);
}

/** Returns the cluster column that an argument of a Cox model's `strata()` names. */
export function findLocalStrata(node: Syntax, setting: StudySetting): string | undefined {
	return node.kind === "name" ? findClusterColumn(setting, node.name)?.name : undefined;
}

/** Returns the first term that clusters errors, or has {@link findLocalStrata}. */
export function findClusterCall(predictors: Syntax, setting: StudySetting): Syntax | undefined {
	return callsIn(predictors).find(
		(node) =>
			isCall(node, "cluster") ||
			(isCall(node, "strata") && node.args.some(({ value }) => findLocalStrata(value, setting))),
	);
}
