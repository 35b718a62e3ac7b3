/** A program of one stage carried out on shares, by parties in one process: what clearProgram.ts is too slow for. */
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Program, ProgramChoice } from "#src/techniques/mpc/program.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import { opened, type Together } from "../parties.ts";

export interface SharedRun {
	readonly result: unknown;
	readonly outputs: Readonly<Record<string, readonly bigint[]>>;
}

/** @param written the program's choice as a job file has it; without a privacy promise */
export function runOnShares<Choice extends ProgramChoice>(
	program: Program<Choice>,
	written: object,
	sites: readonly QueryRecords[],
	description: DatasetSchema,
	onRound?: NonNullable<Together["onRound"]>,
): SharedRun {
	const choice = program.schema.parse({ name: program.name, ...written });
	const parties = sites.length;
	const stage = new StageCircuit(program.field, { parties, contributors: parties, isPrivate: false });
	program.write(stage, choice, description);
	const inputs = sites.map(
		(records) => program.inputs(choice, records, [], description) as Readonly<Record<string, Float64Array>>,
	);
	const outputs = opened(stage.build(), inputs, onRound === undefined ? {} : { onRound });
	return {
		result: program.result(
			choice,
			{ outputs, contributors: parties, organizations: [], deviation: () => 0 },
			description,
		),
		outputs,
	};
}
