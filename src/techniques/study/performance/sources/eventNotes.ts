import type { Design } from "../../formula/types.ts";

/** Says which level of a survival outcome is the event. The wrong one would silently reverse the concordance. */
export function describeEvent({
	response: { name, levels },
	time,
}: Pick<Design, "response" | "time">): string[] {
	if (time === undefined || levels === undefined || levels[1] === "TRUE") return [];
	return [`A record has the event if ${name} is "${levels[1]}", and is censored if it is "${levels[0]}".`];
}
