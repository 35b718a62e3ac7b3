/** Error rates of matching people whose records differ. */
import type { Bench, Cell } from "../bench.ts";
import { measureLinkage } from "./febrl.ts";
import { COMMON_NAMES, similarRates } from "./similarRates.ts";

const FIELDS = {
	"all ten": [0, 1, 2, 3, 4, 5, 6, 7, 8, 9],
	"without the social security number": [0, 1, 2, 3, 4, 5, 6, 7, 8],
	"names, postcode, date of birth": [0, 1, 6, 8],
	"names, date of birth": [0, 1, 8],
};

export const linkage: Bench<{ "maximum-records": readonly number[] }> = {
	name: "linkage",
	summary: "recall and precision of record linkage on FEBRL dataset 4 and on similar names",
	options: {
		"maximum-records": {
			description: "data.maximumRecords, which the passes are derived for",
			default: [10_000, 1_000_000],
		},
	},
	libraries: ["double-metaphone"],
	notes: [
		"The job is configs/jobs/psi-multi-pass.yaml. Lists are made and resolved as on a node; their intersection is computed directly.",
		"With half overlap, each file loses another third of the people, so that half of its records have no partner.",
		"One-sided entries are match numbers on only one of the two lists; they are not links.",
	],
	async run(options) {
		const rows: Record<string, Cell>[] = [];
		for (const maximumRecords of options["maximum-records"])
			for (const [name, fields] of Object.entries(FIELDS))
				for (const isPartial of [false, true]) {
					const { expectedRecall, recall, precision, ...counts } = await measureLinkage({
						fields,
						isPartial,
						maximumRecords,
					});
					const rates = {
						expectedRecall: expectedRecall.toFixed(4),
						recall: recall.toFixed(4),
						precision: precision.toFixed(4),
					};
					rows.push({
						maximumRecords,
						fields: name,
						overlap: isPartial ? "half" : "full",
						...counts,
						...rates,
					});
				}
		const similar = Object.entries(COMMON_NAMES).map(([field, groups]) => {
			const { found, confused } = similarRates(groups);
			return {
				field,
				foundWithOneWrongLetter: found.toFixed(3),
				differentNamesThatAgree: confused.toFixed(3),
			};
		});
		return [
			{ title: "Multi-pass matching on FEBRL dataset 4", rows },
			{ title: "kind: similar on 24 common given names and 20 common family names", rows: similar },
		];
	},
};
