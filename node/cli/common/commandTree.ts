/** Walks the tree of commands. */
import type { Command } from "commander";

export function* everyCommand(command: Command): Generator<Command> {
	yield command;
	for (const child of command.commands) yield* everyCommand(child);
}

/** Returns the words after `althing` that select a command, such as "job submit". */
export function pathOf(command: Command): string {
	return command.parent === null ? "" : `${pathOf(command.parent)} ${command.name()}`.trimStart();
}
