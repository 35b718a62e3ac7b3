/** An operator who does what `althing doctor` says, and nothing else. */
import { expect } from "vitest";
import type { Member } from "./member.ts";
import { eventually } from "./patience.ts";

/** These checks describe the machine that runs the test. That of the clock compares with the time at which its module was loaded. */
const OF_THE_HOST = /^(disk$|clock$|engine )/;
const COMMAND = /run(?: `|: )althing ([^`\n]+)/;
/** These commands only show something, so a warning that names no other must pass by itself. */
const ONLY_SHOWS = /^peers$|\b(show|status|ls)\b/;

/** Runs the command that each warning names, exactly as it is written, and expects that to mend it. */
export async function followDoctor(member: Member): Promise<void> {
	const commands: string[] = [];
	for (;;) {
		// Work that a leap of the clock has overtaken looks stalled until it ends.
		const command = await eventually(() => nextCommand(member, commands));
		if (command === undefined) return;

		await member.althing(...command.split(" "));
		commands.push(command);
	}
}

/** Returns undefined if all is well, and fails if no warning names a command that is still untried. */
async function nextCommand(member: Member, tried: readonly string[]): Promise<string | undefined> {
	const { checks } = await member.call("node.doctor", {});
	const warnings = checks.filter(({ name, state }) => state !== "ok" && !OF_THE_HOST.test(name));
	const command = warnings
		.map(({ remedy, detail }) => COMMAND.exec(`${remedy}\n${detail}`)?.[1])
		.find((named) => named !== undefined && !ONLY_SHOWS.test(named) && !tried.includes(named));

	if (command === undefined) expect(warnings, `doctor at ${member.organization}`).toEqual([]);
	return command;
}
