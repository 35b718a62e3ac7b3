import { resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Outcome, Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { FILE_FLAG_KEYS, statedByFlags } from "../data/formatOptions.ts";
import { registeredSchema } from "../data/registeredSchema.ts";
import {
	type EvaluateOptions,
	FEDERATION_KEYS,
	LONGEST_PASS_MS,
	namesFile,
	parseGroups,
	readExternalModel,
	requireNone,
} from "./evaluateOptions.ts";
import { inStudy } from "./federatedEvaluation.ts";
import { formatValidation } from "./validation.ts";

/** Evaluates published coefficients or a column of scores, which have no test set. */
export async function evaluateExternal(session: Session, options: EvaluateOptions): Promise<Outcome> {
	const { data, where, horizons, thresholds, weights } = options;
	if ((options.coefficients ?? options.scoreColumn) === undefined)
		throw new AlthingError(
			"usage.invalid",
			"Name the model: a job, --coefficients FILE or --score-column NAME.",
		);
	if (data === undefined) throw new AlthingError("usage.invalid", "Specify a file or a dataset with --data.");
	requireNone(
		options,
		["analysis", "against", "againstColumn", "personal", "mapping"],
		"requires a model that was trained by a job",
	);
	const isFile = await namesFile(session, data);
	if (options.federation) return await inStudy(session, undefined, options, isFile);
	requireNone(options, FEDERATION_KEYS, "requires --federation");
	if (!isFile) requireNone(options, FILE_FLAG_KEYS, "applies only to a file in --data");

	const { out } = session;
	const client = await session.client();
	const records = isFile
		? { path: resolve(data), sheet: options.sheet, accept: options.accept, ...(await statedByFlags(options)) }
		: { dataset: data };
	const by = await parseGroups(options.by, async () => (isFile ? undefined : registeredSchema(client, data)));
	const request = {
		...(await readExternalModel(options)),
		...records,
		by,
		where,
		horizons,
		thresholds,
		weights,
	};
	const found = await client.call("model.validateExternal", request, { timeoutMs: LONGEST_PASS_MS });

	for (const { message } of found.warnings) out.note(`warning: ${printable(message)}`);
	out.result(found, () =>
		formatValidation(
			{ ...found, model: `from ${options.coefficients ?? `column "${options.scoreColumn}"`}` },
			out,
		),
	);
	return exitCodes.ok;
}
