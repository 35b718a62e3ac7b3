import { shortList } from "#src/data/shortList.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";

/** Reports what a given schema loses of a file, because a training shows no table of its cells. */
export function listSchemaLosses({ name, summary }: Pick<DatasetDetail, "name" | "summary">): string[] {
	const { rows, columns = [] } = summary ?? {};
	const items = columns.flatMap(({ name: column, kind, outside, madeMissing = 0 }) => [
		...(outside > 0 ? [`${outside} ${kind === "category" ? "not listed" : "clamped"} in "${column}"`] : []),
		...(madeMissing > 0 ? [`${madeMissing} made missing in "${column}"`] : []),
	]);
	if (items.length === 0) return [];

	const advice = columns.some(({ outside }) => outside > 0)
		? ` \`althing data show ${name}\` lists the values that are outside the schema. If they are a code such as -99, pass it to --missing-values.`
		: "";
	return [`In ${rows} records, some cells are not read as written: ${shortList(items)}.${advice}`];
}
