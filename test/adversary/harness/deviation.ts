/** One way to misbehave at one step of a protocol, and its name on the command line. */
import { fieldsOf, type Path } from "./fields.ts";
import { kindOf } from "./schemas.ts";
import type { Target } from "./target.ts";

/** Ways to misbehave with a whole message; the README explains each. */
export const BEHAVIOURS = [
	"drop",
	"silent",
	"late",
	"too-late",
	"slow",
	"repeat",
	"replay",
	"reflect",
	"misdirect",
] as const;
export const RESTARTS = ["restart", "restart-blank", "restart-always"] as const;

/**
 * Who gets the deviating message. `all`: every receiver. `one`: the first honest receiver. `most`: every honest receiver
 * but the first. `twice`: every receiver, after the original.
 */
export type Audience = "all" | "one" | "most" | "twice";

export interface Deviation {
	readonly step: string;
	/** It begins with this message of the step on each link, counted from 0, and applies to all later ones. */
	readonly occurrence: number;
	readonly audience: Audience;
	/** A behaviour, a restart, or with `path` a change. */
	readonly action: string;
	readonly path?: Path | undefined;
}

/** One run: a scenario, its cheaters, and what they do. Without deviations they follow the scenario. */
export interface Case {
	readonly scenario: string;
	readonly cheaters: readonly number[];
	readonly deviations: readonly Deviation[];
}

/** The step of a message: its kind, then the target's name for it or else the kinds nested in it. */
export function stepOf<Message>(target: Target<Message>, message: Message): string {
	const named = target.stepOf?.(message);
	const parts =
		named === undefined
			? fieldsOf(message).flatMap(({ path, value }) =>
					path.length > 1 && path.at(-1) === "kind" ? [value] : [],
				)
			: [named];
	return [kindOf(message), ...new Set(parts)].join("-").replace(/[^\w.-]/g, "_");
}

/** `scenario/cheaters/step:occurrence:audience:action[:path]`, with one more `/` for each further deviation. */
export function formatCase({ scenario, cheaters, deviations }: Case): string {
	const texts = deviations.map(({ step, occurrence, audience, action, path }) =>
		[step, occurrence, audience, action, ...(path === undefined ? [] : [path.join(".")])].join(":"),
	);
	return [scenario, cheaters.join(","), ...texts].join("/");
}

export function parseCase(text: string): Case {
	const [scenario = "", cheaters = "", ...deviations] = text.split("/");
	return {
		scenario,
		cheaters: cheaters === "" ? [] : cheaters.split(",").map(Number),
		deviations: deviations.map((deviation) => {
			const [step = "", occurrence, audience, action = "", path] = deviation.split(":");
			return {
				step,
				occurrence: Number(occurrence),
				audience: audience as Audience,
				action,
				path: path?.split("."),
			};
		}),
	};
}
