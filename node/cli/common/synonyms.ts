/** Flags with two spellings. A command declares and documents one of them, and accepts both. */
import { type Command, Option } from "commander";
import { everyCommand } from "./commandTree.ts";

/** Maps each spelling to the other. */
export const SYNONYMS: ReadonlyMap<string | undefined, string> = new Map([
	["--data", "--dataset"],
	["--dataset", "--data"],
	["--out", "--output"],
	["--output", "--out"],
]);

/** A hidden option that stores its value as the declared one does, so handlers and checks see only that. */
class Synonym extends Option {
	readonly #declared: Option;

	constructor(declared: Option, flag: string) {
		super(declared.flags.replace(declared.long!, flag));
		this.#declared = declared;
		this.hideHelp();
		if (declared.parseArg !== undefined) this.argParser(declared.parseArg);
	}

	override attributeName(): string {
		return this.#declared.attributeName();
	}
}

/** Adds the other spelling to every command that has one. A command that declares both keeps their meanings. */
export function acceptSynonyms(program: Command): void {
	for (const command of everyCommand(program))
		for (const declared of [...command.options]) {
			const flag = SYNONYMS.get(declared.long);
			if (flag === undefined || command.options.some(({ long }) => long === flag)) continue;

			const synonym = new Synonym(declared, flag);
			command.addOption(synonym);
			refuseTogether(command, declared, synonym);
		}
}

/** Whoever passes both expects two meanings, so neither value may win in silence. */
function refuseTogether(command: Command, declared: Option, synonym: Option): void {
	const given = new Set<Option>();
	for (const option of [declared, synonym])
		command.on(`option:${option.name()}`, () => {
			if (given.add(option).size === 1) return;
			command.error(`${declared.long} and ${synonym.long} are the same option. Pass only one of them.`, {
				code: "commander.conflictingOption",
			});
		});
}
