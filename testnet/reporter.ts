/** The testnet's output: text, or one JSON object per line. */
import { createColors } from "../node/logging/colors.ts";

type Tone = "plain" | "good" | "bad" | "notable" | "faint";

export interface Reporter {
	readonly json: boolean;
	/** Prints `text`, or `{ event, at, ...facts }` in JSON mode. `at` is in seconds since the start. */
	say(event: string, text: string, facts?: Readonly<Record<string, unknown>>, tone?: Tone): void;
	/** Prints a heading or blank line, except in JSON mode. */
	text(line: string): void;
}

export function createReporter(
	json: boolean,
	stdout: { write(text: string): unknown; readonly isTTY?: boolean },
): Reporter {
	const { green, red, yellow, dim } = createColors(!json && stdout.isTTY);
	const toned: Record<Tone, (text: string) => string> = {
		plain: (text) => text,
		good: green,
		bad: red,
		notable: yellow,
		faint: dim,
	};
	return {
		json,
		say: (event, text, facts = {}, tone = "plain") => {
			stdout.write(
				`${json ? JSON.stringify({ event, at: Math.round(performance.now()) / 1000, ...facts }) : toned[tone](text)}\n`,
			);
		},
		text: (line) => {
			if (!json) stdout.write(`${line}\n`);
		},
	};
}
