/** Offers the mapping that the node suggests for a file: by questions on a terminal, and otherwise by a flag or a file. */
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { formatOption, quotePath } from "#src/shell.ts";
import type { FileFit, FitChoices, MatchRequest, Mismatch } from "../../api/jobs/fileFit.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { listLikelyAnswers } from "../../training/match/likelyAnswers.ts";
import { formatCorrectedCommand } from "../common/commandLine.ts";
import type { Output } from "../common/output.ts";
import { writeInPlace } from "../common/outputFiles.ts";
import { type Ask, askingOnTerminal, isAttended, until } from "../common/prompt.ts";
import { printable } from "../common/text.ts";
import { formatFit, formatMappingFile, mayStayUnchanged } from "./fitText.ts";
import { READING } from "./passProgress.ts";

const MISFITS = ["data.wrong_columns", "data.unknown_label", "data.mapping_needed"];
const ABORT_JOB = "If the file is misread, stop the job with `althing job abort JOB`, and propose it again.";
const MAX_DRAFTS = 100;
const PLACEHOLDER = "CHOICE";

export interface Offer {
	readonly node: Pick<RpcClient, "call">;
	readonly out: Output;
	readonly request: MatchRequest;
	/** The base name of the file to which the suggested mapping is written. */
	readonly name: string;
	/** Whether a file that is only doubtful is read as it is when nobody can be asked. */
	readonly toleratesDoubts?: boolean;
	/** What to do if the file was accepted and then turns out to be misread. */
	readonly lateRemedy?: string;
	readonly flags: {
		readonly acceptMapping?: boolean | undefined;
		readonly answer?: readonly string[] | undefined;
		readonly prompt?: boolean | undefined;
	};
}

/**
 * Shows a file's mismatches, and calls `use` with what the operator has decided. It prints that call's other warnings.
 * @throws AlthingError as `use`. If the file does not fit, the suggested mapping has been written to a file
 */
export async function offerMapping<Result extends { readonly warnings: readonly string[] }>(
	offer: Offer,
	use: (choices: FitChoices) => Promise<Result>,
): Promise<Result> {
	const { out, flags } = offer;
	const { fit: found, answers } = await applyAnswers(offer, flags.answer ?? []);
	const mayAsk = flags.prompt !== false && !flags.acceptMapping && isAttended(out);
	if (found.mismatches.length > 0) out.alwaysNote(`${formatFit(found, !mayAsk)}\n`);
	const isTolerated = offer.toleratesDoubts && flags.answer === undefined && hasOnlyDoubts(found);
	const strict = flags.prompt !== false && !isTolerated;
	const { fit, ...choices } =
		mayAsk && found.mismatches.some(({ status, choices }) => status === "suggested" || choices)
			? await askingOnTerminal((ask) => askAboutFit(ask, offer, found, answers), "cancel")
			: { fit: found, acceptMapping: flags.acceptMapping, strict, ...(flags.answer && { answers }) };

	let result: Result;
	try {
		result = await use(choices);
	} catch (error) {
		const isMisfit =
			error instanceof AlthingError && MISFITS.includes(error.code) && fit.mismatches.length > 0;
		throw isMisfit ? await addRemedies(error, offer, fit, choices.answers) : error;
	}
	const hasSuggestions = fit.mismatches.some(({ status }) => status === "suggested");
	const { lateRemedy = ABORT_JOB } = offer;
	if (hasSuggestions && !choices.acceptMapping)
		out.alwaysNote(
			`warning: The file is read as it is. The suggested mapping is applied only with --accept-mapping. ${lateRemedy}`,
		);
	if (!choices.strict && !choices.acceptMapping && hasOnlyDoubts(fit))
		out.alwaysNote(
			`warning: The questions were not answered, so the file is read as it is. Answers are given with --accept-mapping and --answer. ${lateRemedy}`,
		);
	for (const warning of result.warnings)
		if (!fit.mismatches.some(({ message }) => warning.startsWith(message)))
			out.alwaysNote(`warning: ${printable(warning)}`);
	return result;
}

/** Whether a file has open questions, but may well be right as it is, as with other wards or younger patients. */
export function hasOnlyDoubts({ mismatches }: FileFit): boolean {
	const undecided = mismatches.filter(({ status }) => status !== "warning");
	const isDoubt = ({ id, status, countsAsMissing }: Mismatch) =>
		status === "question" && !countsAsMissing && !id.startsWith("column:");
	return undecided.length > 0 && undecided.every(isDoubt);
}

/**
 * Matches the file, and applies each `--answer ID=CHOICE` once its question is open. An id or a choice may contain `=`.
 * Naming a column, and declining a unit's conversion or a translation, need no question.
 * @throws AlthingError `usage.invalid` for another answer that fits no question, `data.bad_mapping` for an unknown column
 */
export async function applyAnswers(
	{ node, request }: Pick<Offer, "node" | "request">,
	texts: readonly string[],
): Promise<{ readonly fit: FileFit; readonly answers: Record<string, string> }> {
	const unused = new Set(texts);
	const answers: Record<string, string> = {};
	let fit = await node.call("data.match", request, READING);
	while (unused.size > 0) {
		const before = unused.size;
		for (const { id, choices } of fit.mismatches)
			for (const choice of choices ? ["", ...choices] : [])
				if (!(id in answers) && unused.delete(`${id}=${choice}`)) answers[id] = choice;
		for (const text of unused.size === before ? unused : []) {
			const [, id, choice = ""] =
				/^(column:.+?)=(.*)$/s.exec(text) ?? /^((?:unit|values):.+)=$/s.exec(text) ?? [];
			if (id !== undefined && !(id in answers) && choice !== PLACEHOLDER && unused.delete(text))
				answers[id] = choice;
		}
		if (unused.size === before)
			throw new AlthingError(
				"usage.invalid",
				`${formatOption("--answer", [...unused][0]!)} is not among the choices of an open question about this file. Repeat the command without it to see the questions.`,
			);
		fit = await node.call("data.match", { ...request, answers }, READING);
	}
	return { fit, answers };
}

/** Asks each open question, including those that an answer brings up, and then whether to accept the mapping. */
export async function askAboutFit(
	ask: Ask,
	{ node, out, request }: Pick<Offer, "node" | "out" | "request">,
	found: FileFit,
	given: Readonly<Record<string, string>> = {},
): Promise<FitChoices & { readonly fit: FileFit }> {
	const answers = new Map(Object.entries(given));
	let fit = found;
	const listOpen = () => fit.mismatches.filter(({ id, choices }) => choices && !answers.has(id));
	while (listOpen().length > 0) {
		// The answer about a column decides which other questions and choices remain.
		const ofColumn = listOpen().find(({ id }) => id.startsWith("column:"));
		for (const mismatch of ofColumn ? [ofColumn] : listOpen())
			answers.set(mismatch.id, await askForChoice(ask, mismatch));
		fit = await node.call("data.match", { ...request, answers: Object.fromEntries(answers) }, READING);
	}
	if (answers.size > 0 && fit.mismatches.length > 0) out.alwaysNote(`\n${formatFit(fit)}\n`);

	const isBlocked = fit.mismatches.some(({ status }) => status === "blocking");
	const needsConsent = !isBlocked && fit.mismatches.some(({ status }) => status === "suggested");
	const readConsent = (answer: string) => (/^(?:y|yes|n|no)$/i.test(answer) ? /^y/i.test(answer) : undefined);
	const acceptMapping = !needsConsent || (await until(ask, "Read the file this way? (y/n) ", readConsent));
	return { fit, answers: Object.fromEntries(answers), acceptMapping, strict: true };
}

function askForChoice(ask: Ask, mismatch: Mismatch): Promise<string> {
	const { message, choices = [] } = mismatch;
	const none = mayStayUnchanged(mismatch) ? "none of these (leave the value unchanged)" : "none of these";
	const offered = ["", ...choices];
	const lines = choices.map((choice, index) => `  ${index + 1}  ${printable(choice)}`);
	const question = [printable(message), ...lines, `  0  ${none}`, "Which number? "].join("\n");
	return until(ask, question, (answer) => (/^\d+$/.test(answer) ? offered[Number(answer)] : undefined));
}

/** Replaces the node's list of mismatches with the remedies, because the table has already shown that list. */
async function addRemedies(
	{ code, message, facts }: AlthingError,
	{ name }: Offer,
	fit: FileFit,
	answers: FitChoices["answers"],
): Promise<AlthingError> {
	const path = await writeDraft(name, formatMappingFile(fit));
	const edit = path
		? `edit ${quotePath(path)}, and repeat your command with --mapping ${quotePath(path)}`
		: "write a mapping, and repeat your command with --mapping FILE";
	const lines = [
		"The file was not used, and no budget was spent.",
		...(facts.isProposerNotified ? ["The proposer learns only that the file did not match the job."] : []),
		...describeNextCommand(fit, process.argv.slice(2), answers),
		`To read the file in another way, ${edit}.`,
	];
	const text = fit.mismatches.every(({ status }) => status === "warning") ? message : lines.join("\n");
	return new AlthingError(code, text, { ...facts, ...(path && { mappingFile: path }) });
}

/**
 * Returns the lines that give the command which accepts the mapping. It fills in a likely column, but never guesses a
 * value or a unit. Returns none if no answer can make the file fit.
 * @param given the answers so far, which `args` lack if they were given on a terminal
 */
export function describeNextCommand(
	{ mismatches }: FileFit,
	args: readonly string[],
	given: FitChoices["answers"] = {},
): string[] {
	const open = mismatches.filter(({ status }) => status === "question" || status === "blocking");
	if (open.some(({ choices }) => choices === undefined)) return [];

	const likely = listLikelyAnswers(open);
	const answers = {
		...given,
		...Object.fromEntries(open.map(({ id }) => [id, likely.get(id) ?? PLACEHOLDER])),
	};
	const kept = args.filter(
		(arg, index) => !/^--(?:accept-mapping|answer)(?:=|$)/.test(arg) && args[index - 1] !== "--answer",
	);
	const flags = Object.entries(answers).flatMap(([id, choice]) => ["--answer", `${id}=${choice}`]);

	let lead = "To accept the suggested mapping, run:";
	if (likely.size > 0) lead = "If these answers and the suggested mapping are correct, run:";
	if (likely.size < open.length)
		lead = `Replace each ${PLACEHOLDER} with your answer, or with nothing to decline all choices. Check the rest, and run:`;
	return [lead, "", `  ${formatCorrectedCommand(kept, ["--accept-mapping", ...flags])}`, ""];
}

/** Never overwrites a file, which the operator may have edited. Returns undefined if no file can be written. */
async function writeDraft(name: string, text: string): Promise<string | undefined> {
	for (let number = 1; number <= MAX_DRAFTS; number++) {
		const path = `${basename(name)}.mapping${number === 1 ? "" : `-${number}`}.yaml`;
		try {
			await writeInPlace(path, text, { flag: "wx", mode: 0o600 });
			return path;
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code !== "EEXIST") return undefined;
			if ((await readFile(path, "utf8").catch(() => undefined)) === text) return path;
		}
	}
	return undefined;
}
