/** Reads as much of the command line as is needed to prepare the process, before the CLI is loaded. */
import { parseArgs } from "node:util";

const TEXT = { type: "string" };
const OPTIONS = { "data-dir": TEXT, config: TEXT, socket: TEXT, url: TEXT, "token-file": TEXT };

export function commandOf(args) {
	const { positionals, values } = parseArgs({ args, options: OPTIONS, strict: false });
	return { command: positionals[0], options: values };
}
