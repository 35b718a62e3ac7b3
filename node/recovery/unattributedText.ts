/** The sentences about unattributed spending that the `budget` commands and `doctor` share. */
import { OWNER_TOKEN_NAME } from "../../src/audit/actor.ts";
import { quoteForShell } from "../../src/shell.ts";
import type { RecognizedJob, RecoveryView } from "../api/data/recovery.ts";

const MAX_LISTED_COLUMNS = 12;

interface Explanation {
	/** It ends with a colon, which the jobs follow. */
	readonly finding: string;
	readonly jobs: readonly RecognizedJob[];
	readonly remedy: readonly { readonly condition: string; readonly command: string }[];
}

export function explainUnattributed({ unattributed = [], withoutToken = [] }: RecoveryView): Explanation[] {
	return [...unattributed.map(explainDataset), ...withoutToken.map(explainToken)];
}

function explainDataset({
	dataset,
	reused,
	jobs,
}: NonNullable<RecoveryView["unattributed"]>[number]): Explanation {
	const name = quoteForShell(dataset);
	const attribute = `althing budget attribute ${name}`;
	const counts = "Until you say whose records they read, these jobs count against every budget:";
	if (reused)
		return {
			finding: `Dataset ${dataset} may have held other records when the missed jobs ran. ${counts}`,
			jobs,
			remedy: [
				{ condition: "If they read its own records", command: `${attribute} --to ${name}` },
				{
					condition: "If another dataset here has the records that they read",
					command: `${attribute} --to DATASET`,
				},
			],
		};

	return {
		finding: `Dataset ${dataset} is not in the backup. ${counts}`,
		jobs,
		remedy: [
			{
				condition: "Once a dataset here has these records, under any name",
				command: `${attribute} --to DATASET`,
			},
			{ condition: "If they are in no dataset, and gone for good", command: `${attribute} --gone` },
		],
	};
}

function explainToken(job: RecognizedJob): Explanation {
	const attribute = `althing budget attribute ${job.id.slice(0, 12)} --token`;
	return {
		finding:
			"Until you say which access token submitted it, this job counts against the limit of every token:",
		jobs: [job],
		remedy: [
			{ condition: "If it was a token with a limit", command: `${attribute} NAME` },
			{ condition: "Otherwise", command: `${attribute} ${OWNER_TOKEN_NAME}` },
		],
	};
}

export function describeJob({
	id,
	name,
	createdAt,
	submitter,
	columns,
	epsilon,
	exact,
}: RecognizedJob): string {
	const unlisted = columns.length - MAX_LISTED_COLUMNS;
	const listed =
		columns.slice(0, MAX_LISTED_COLUMNS).join(", ") + (unlisted > 0 ? ` and ${unlisted} more` : "");
	const facts = [
		`job ${id.slice(0, 12)} (${name})`,
		`submitted by ${submitter} on ${createdAt.slice(0, 16).replace("T", " ")}Z`,
		epsilon !== undefined && `epsilon ${epsilon}`,
		exact && "an exact result",
		columns.length > 0 && `columns ${listed}`,
	];
	return facts.filter(Boolean).join(", ");
}
