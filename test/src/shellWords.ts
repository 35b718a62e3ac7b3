import { execFileSync } from "node:child_process";

/** Names that a shell, a terminal or an option's own syntax could misread. */
export const AWKWARD_NAMES = [
	"body weight",
	'Ann\'s "dose"',
	"$(echo run)",
	"`echo run`",
	"$HOME!",
	"a; echo run",
	"*",
	"~",
	"--json",
	"-a\nb",
	"100%\u001b[2J\\n",
	"a,b",
	"a=b:c",
];

/** Returns the words that a real `sh` makes of a command's text. */
export function splitInShell(command: string): string[] {
	return execFileSync("sh", ["-c", `printf '%s\\0' ${command}`], { encoding: "utf8" })
		.split("\0")
		.slice(0, -1);
}
