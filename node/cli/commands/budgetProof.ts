/**
 * `althing budget prove` and `althing budget verify`: zero-knowledge proofs that spending is within a budget.
 */

import type { Command } from "commander";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { BudgetProof } from "#src/privacy/budget/proof/proof.ts";
import { unitNotes } from "#src/privacy/budget/unitText.ts";
import { quotePath } from "#src/shell.ts";
import { parseInteger, parsePositive } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import { readObjectFile } from "../common/inputFile.ts";
import type { Output } from "../common/output.ts";
import { writeInPlace } from "../common/outputFiles.ts";
import type { Bind } from "../common/session.ts";
import { fields, figure, printable, shortId, table, timeText } from "../common/text.ts";

export function registerBudgetProof(budget: Command, bind: Bind): void {
	bind<{ ceiling?: number; delivery?: number; show?: string[]; output?: string; force?: true }>(
		budget
			.command("prove <dataset>")
			.description(
				"write a zero-knowledge proof that a dataset is within its budget, without revealing the amounts spent",
			)
			.option(
				"--ceiling <epsilon>",
				"upper bound to disclose in place of the budget's limit (default: the limit itself)",
				parsePositive,
			)
			.option(
				"--delivery <account>",
				"number of the account to prove, if the dataset's deliveries have separate budgets",
				parseInteger,
			)
			.option("--show <job...>", "reveal the charges of these jobs, by ID or ID prefix")
			.option("--output <file>", "output file (default: DATASET.proof.json)")
			.option("--force", "overwrite an existing file"),
		async ({ client, out }, [account = ""], { ceiling, show = [], force, ...options }) => {
			const params = {
				account,
				show,
				delivery: options.delivery,
				...(ceiling === undefined ? {} : { ceiling }),
			};
			const { openings, ...stated } = await (await client()).call("budget.state", params);
			const { budgetProofSchema, proveWithinLimit } = await import("#src/privacy/budget/proof/proof.ts");
			const unproven = budgetProofSchema.parse({ kind: "althing-budget-proof/1", ...stated, proofs: [] });
			const proof = { ...unproven, proofs: proveWithinLimit(unproven.statement, openings) };
			const output = options.output ?? `${account.replaceAll("/", "-")}.proof.json`;
			await writeInPlace(output, `${JSON.stringify(proof, null, "\t")}\n`, {
				flag: force ? "w" : "wx",
			}).catch((cause: NodeJS.ErrnoException) => {
				const why = cause.code === "EEXIST" ? "it exists. Pass --force to overwrite it" : cause.code;
				throw new AlthingError("usage.file_exists", `${output} cannot be written: ${why}.`, {
					path: output,
				});
			});
			out.result({ file: output, statement: stated.statement }, () =>
				printable(
					`Wrote the proof to ${output}. Verify it with \`althing budget verify ${quotePath(output)}\`, which needs no node.`,
				),
			);
		},
	);

	bind(
		budget
			.command("verify <file>")
			.description("verify a budget proof offline; exit code 1 if it is invalid"),
		async ({ out }, [path = ""]) => {
			const { budgetProofFlaw, budgetProofSchema } = await import("#src/privacy/budget/proof/proof.ts");
			const { fingerprintOf } = await import("#src/privacy/budget/proof/statement.ts");
			const read = budgetProofSchema.safeParse(await readObjectFile(path));
			if (!read.success) {
				const [issue] = read.error.issues;
				throw new AlthingError(
					"usage.invalid_file",
					`${path} is not a budget proof: ${issue?.path.join(".") || "the file"} ${issue?.message ?? "has the wrong format"}.`,
					{ path },
				);
			}
			const flaw = budgetProofFlaw(read.data);
			const fingerprint = toHex(fingerprintOf(read.data.statement));
			out.result({ holds: flaw === undefined, ...(flaw === undefined ? {} : { flaw }), fingerprint }, () =>
				flaw === undefined ? verified(read.data, fingerprint, out) : `The proof is invalid: ${flaw}.`,
			);
			return flaw === undefined ? exitCodes.ok : exitCodes.failed;
		},
	);
}

function verified({ statement, shown }: BudgetProof, fingerprint: string, out: Output): string {
	const { organization, account, since, madeAt, ceiling, delta, entries } = statement;
	const { unit = "record" } = statement;
	const cost = unit === "mixed" ? "have an epsilon, in mixed units," : `cost each ${unit} an epsilon`;
	const costs = new Map(shown.map(({ entry, units }) => [entry, units / 2 ** 32]));
	const rows = entries.map(({ job, part, charges, firstAt, lastAt }, i) => [
		job === undefined ? "local queries" : shortId(job),
		part ?? "all",
		charges,
		timeText(firstAt),
		timeText(lastAt),
		costs.has(i) ? figure(costs.get(i)) : "hidden",
	]);
	return [
		fields([
			["organization", organization],
			["dataset", printable(account)],
			["charges since", timeText(since)],
			["stated", timeText(madeAt)],
			["fingerprint", fingerprint],
		]),
		table(
			["JOB", "PART", "CHARGES", "FIRST", "LAST", "EPSILON"],
			rows,
			"Nothing was charged.",
			out.colors.bold,
		),
		`The proof is valid. Together, these charges ${cost} within the organization's limit, which is at most ${ceiling}, at delta ${delta}.`,
		...unitNotes(statement, figure),
		"The proof cannot show that the list of charges is complete, but the jobs' other participants know which rounds the organization joined. Compare fingerprints with other verifiers to confirm that you received the same statement.",
	].join("\n\n");
}
