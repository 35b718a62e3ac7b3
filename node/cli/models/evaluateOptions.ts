/** The options of `althing model evaluate`, and what all its forms make of them. */
import { existsSync } from "node:fs";
import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { LocalEvaluationRequest } from "../../api/jobs/evaluation.ts";
import type { ExternalModel } from "../../api/jobs/federatedValidation.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { readInput } from "../common/inputFile.ts";
import type { Session } from "../common/session.ts";
import { spellFlag } from "../data/formatOptions.ts";
import { type BoundOptions, classColumnsOf, dimensionOf } from "../jobs/queryArguments.ts";
import type { ReportOptions } from "../jobs/reportFile.ts";
import type { FileOptions } from "./predictions.ts";

/** Matches the node's own timeout for this method. */
export const LONGEST_PASS_MS = 3_600_000;

export const FEDERATION_KEYS = [
	"sites",
	"epsilon",
	"delta",
	"rowsPerPerson",
	"sitesPerPerson",
	"maximumRecords",
	"timeout",
] as const;

interface ExternalOptions extends Omit<ExternalModel, "coefficients"> {
	/** The path of a YAML or JSON file. */
	readonly coefficients?: string | undefined;
}

export interface EvaluateOptions
	extends BoundOptions,
		FileOptions,
		ExternalOptions,
		Omit<ReportOptions, "format"> {
	readonly exact?: boolean;
	readonly fullValidation?: boolean;
	readonly acceptMapping?: boolean;
	readonly answer?: readonly string[];
	readonly prompt?: boolean;
	/** False for `--no-person`. */
	readonly person?: boolean;
	readonly analysis?: string;
	readonly data?: string;
	readonly allRecords?: boolean;
	readonly horizons?: number[];
	readonly thresholds?: number[];
	readonly weights?: "persons" | "rows";
	readonly by?: string;
	readonly where?: string;
	readonly against?: string;
	readonly againstColumn?: string;
	readonly personal?: boolean;
	readonly federation?: boolean;
	readonly sites?: boolean;
	readonly epsilon?: number;
	readonly delta?: number;
	readonly maximumRecords?: number;
	readonly timeout?: number;
}

/** A registered dataset takes precedence over a file of the same name, as it did before files were accepted. */
export async function namesFile(session: Session, data: string | undefined): Promise<boolean> {
	if (data === undefined) return false;
	if (data === "-")
		throw new AlthingError(
			"usage.invalid",
			"The node reads the file itself, so it cannot come from standard input. Save it, and pass its path to --data.",
		);
	if (/[/\\]/.test(data)) return true;
	if (!existsSync(data)) return false;
	const { datasets } = await (await session.client()).call("data.list", {});
	return !datasets.some(({ name }) => name === data);
}

export function requireNone(
	options: EvaluateOptions,
	keys: readonly (keyof EvaluateOptions)[],
	problem: string,
): void {
	const given = keys.find((key) => options[key] !== undefined);
	if (given !== undefined)
		throw new AlthingError("usage.invalid", `${spellFlag(given)} ${problem}. Leave it out.`);
}

export async function questionOf(
	client: RpcClient,
	job: string,
	{ data, by, where, against }: EvaluateOptions,
) {
	return { job, dataset: data, where, against, by: await parseGroups(by, () => modelSchema(client, job)) };
}

export async function parseGroups(
	by: string | undefined,
	loadSchema: () => Promise<DatasetSchema | undefined>,
): Promise<LocalEvaluationRequest["by"]> {
	if (by === undefined || !/[=:]/.test(by)) return by;
	return dimensionOf(by, classColumnsOf(await loadSchema())) as LocalEvaluationRequest["by"];
}

export async function modelSchema(client: RpcClient, job: string): Promise<DatasetSchema> {
	return (await client.call("model.show", { job })).records as unknown as DatasetSchema;
}

/** @throws AlthingError `usage.*` */
export async function readExternalModel(options: ExternalOptions): Promise<ExternalModel> {
	const { coefficients: file, scoreColumn, outcome, scoreType } = options;
	if (file === undefined) return { scoreColumn, outcome, scoreType };
	const { readYaml } = await import("#src/yaml/read.ts");
	const { coefficientsKey } = await import("#src/techniques/study/performance/sources/keys.ts");
	const { data } = readYaml(await readInput(file), coefficientsKey, { file, code: "usage.invalid_file" });
	return { coefficients: data, outcome, scoreType };
}
