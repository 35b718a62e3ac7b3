/** Writes a corrected form of the running command, for the user to paste. */
import { quoteForShell } from "../../../src/shell.ts";
import { hasSudoUser } from "./sudoUser.ts";

/** @param added options, which go before a `--` */
export function formatCommand(args: readonly string[], added: readonly string[] = []): string {
	const end = args.includes("--") ? args.indexOf("--") : args.length;
	const program = process.env.npm_command === "exec" ? "npx althing" : "althing";
	return [program, ...args.toSpliced(end, 0, ...added).map(quoteForShell)].join(" ");
}

/** As {@link formatCommand}, with `sudo` if the running command has reached the system service through it. */
export function formatCorrectedCommand(args: readonly string[], added?: readonly string[]): string {
	return `${hasSudoUser() ? "sudo " : ""}${formatCommand(args, added)}`;
}
