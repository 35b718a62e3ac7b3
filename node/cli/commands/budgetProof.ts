/** `althing budget prove` and `althing budget verify`: that a budget is kept, for people who may not see it. */
import { writeFile } from "node:fs/promises";
import type { Command } from "commander";
import { toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import type { BudgetProof } from "../../../src/privacy/budget/proof/proof.ts";
import { parsePositive } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import { readObjectFile } from "../common/inputFile.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { fields, figure, printable, shortId, table, timeText } from "../common/text.ts";

export function registerBudgetProof(budget: Command, bind: Bind): void {
	bind<{ ceiling?: number; show?: string[]; output?: string; force?: true }>(
		budget
			.command("prove <dataset>")
			.description(
				"prove that a data set's budget is kept, to people who may not see what it has and has spent",
			)
			.option(
				"--ceiling <epsilon>",
				"what they are told that the limit is at most (default: the limit)",
				parsePositive,
			)
			.option("--show <job...>", "show what these jobs were charged, by their ids or the start of them")
			.option("--output <file>", "where to write; by default the data set's name with .proof.json, here")
			.option("--force", "replace the file"),
		async ({ client, out }, [account = ""], { ceiling, show = [], force, ...options }) => {
			const params = { account, show, ...(ceiling === undefined ? {} : { ceiling }) };
			const { openings, ...stated } = await (await client()).call("budget.state", params);
			const { budgetProofSchema, proveWithinLimit } = await import(
				"../../../src/privacy/budget/proof/proof.ts"
			);
			const unproven = budgetProofSchema.parse({ kind: "althing-budget-proof/1", ...stated, proofs: [] });
			const proof = { ...unproven, proofs: proveWithinLimit(unproven.statement, openings) };
			const output = options.output ?? `${account.replaceAll("/", "-")}.proof.json`;
			await writeFile(output, `${JSON.stringify(proof, null, "\t")}\n`, { flag: force ? "w" : "wx" }).catch(
				(cause: NodeJS.ErrnoException) => {
					const why = cause.code === "EEXIST" ? "it exists; --force replaces it" : cause.code;
					throw new AlthingError("usage.file_exists", `${output} cannot be written: ${why}.`, {
						path: output,
					});
				},
			);
			out.result({ file: output, statement: stated.statement }, () =>
				printable(
					`${output} proves that the budget is kept: \`althing budget verify ${output}\`, with or without a node.`,
				),
			);
		},
	);

	bind(
		budget
			.command("verify <file>")
			.description("check such a proof; needs no node. Exit code 1 if it does not hold"),
		async ({ out }, [path = ""]) => {
			const { budgetProofFlaw, budgetProofSchema } = await import(
				"../../../src/privacy/budget/proof/proof.ts"
			);
			const { fingerprintOf } = await import("../../../src/privacy/budget/proof/statement.ts");
			const read = budgetProofSchema.safeParse(await readObjectFile(path));
			if (!read.success) {
				const [issue] = read.error.issues;
				throw new AlthingError(
					"usage.invalid_file",
					`${path} is no budget proof: ${issue?.path.join(".") || "the file"} ${issue?.message ?? "has another shape"}.`,
					{ path },
				);
			}
			const flaw = budgetProofFlaw(read.data);
			const fingerprint = toHex(fingerprintOf(read.data.statement));
			out.result({ holds: flaw === undefined, ...(flaw === undefined ? {} : { flaw }), fingerprint }, () =>
				flaw === undefined ? verified(read.data, fingerprint, out) : `This proves nothing: ${flaw}.`,
			);
			return flaw === undefined ? exitCodes.ok : exitCodes.failed;
		},
	);
}

function verified({ statement, shown }: BudgetProof, fingerprint: string, out: Output): string {
	const { organization, account, since, madeAt, ceiling, delta, entries } = statement;
	const costs = new Map(shown.map(({ entry, units }) => [entry, units / 2 ** 32]));
	const rows = entries.map(({ job, part, charges, firstAt, lastAt }, i) => [
		job === undefined ? "own questions" : shortId(job),
		part ?? "all",
		charges,
		timeText(firstAt),
		timeText(lastAt),
		costs.has(i) ? figure(costs.get(i)) : "hidden",
	]);
	return [
		fields([
			["organization", organization],
			["data set", printable(account)],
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
		`The proof holds: all of this together cost each record an epsilon within the organization's limit, which is at most ${ceiling}, at delta ${delta}.`,
		"It cannot show that the list is complete: other members of the jobs know in which rounds the organization took part. Who compares fingerprints has been told the same.",
	].join("\n\n");
}
