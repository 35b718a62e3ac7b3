/** The lists of stable and experimental features, and the status cells of hand-written tables. */
import { FEATURES, type Feature, type FeatureStatus } from "../../src/jobs/featureStatus.ts";
import { code, sentence, table } from "./format.ts";

const ALL: readonly FeatureStatus[] = Object.values(FEATURES);

/** A table cell that ends with `<!-- status: FEATURE... -->`. */
const STATUS_CELL = /(?<=\| )[^|\n]*(<!-- status: ([\w ]+) -->)/g;

/** Statements are plain text, so the table does not mark its keys and values as code. */
const withCode = (text: string) =>
	text.replace(/policy\.\w+: \w+|node\.yaml|\w+_\w+|[a-z]+255\d*|(?<=mode )\w+/g, code);

export function experimentalTable(): string {
	const rows = ALL.flatMap(({ name, reason }) => (reason ? [[withCode(name), withCode(reason)]] : []));
	return table(["Feature", "Reason"], rows);
}

export function stableTable(): string {
	const stable = ALL.filter(({ reason }) => reason === undefined);
	const rows = stable.map(({ name, caveat }) => [withCode(name), caveat ? sentence(caveat) : ""]);
	return table(["Feature", "Caveat"], rows);
}

/**
 * Returns a page with its status cells rewritten.
 * @throws Error if a cell names an unknown feature
 */
export function withStatusCells(page: string): string {
	return page.replace(STATUS_CELL, (_, marker: string, names: string) => {
		const features = names.split(" ").map((name): FeatureStatus => {
			if (!Object.hasOwn(FEATURES, name))
				throw new Error(`src/jobs/featureStatus.ts has no feature ${name}.`);
			return FEATURES[name as Feature];
		});
		return `${statusText(features)} ${marker}`;
	});
}

function statusText(features: readonly FeatureStatus[]): string {
	const experimental = features.filter(({ reason }) => reason !== undefined);
	if (experimental.length === features.length) return "Experimental";

	const stable = ["Stable", ...features.flatMap(({ caveat }) => caveat ?? [])].join(", but ");
	const exceptions = experimental.map(({ name }) =>
		withCode(name.replace(/^[A-Z](?=[a-z])/, (first) => first.toLowerCase())),
	);
	return exceptions.length === 0 ? stable : `${stable}; experimental: ${exceptions.join(", ")}`;
}
