/** The specification's message tables, from the schemas that check messages on arrival. */
import type { z } from "zod";
import { FRAME } from "#node/network/libp2p/wire/frames.ts";
import { fastMessageSchema } from "#protocols/aggregation/fast/messages.ts";
import { aggregationMessageSchema } from "#protocols/aggregation/wire/messages.ts";
import { agreementMessageSchema } from "#protocols/agreement/messages.ts";
import { federationMessageSchema } from "#protocols/federation/messages.ts";
import { trainingMessageSchema } from "#protocols/training/messages.ts";
import { code, paragraphs, table } from "../format.ts";
import { WireTypes } from "./wireTypes.ts";

export function messageSections(): string {
	const protocols = [
		["Membership", "charter", federationMessageSchema],
		["Job agreement", "job", agreementMessageSchema],
		["Rounds", "round", trainingMessageSchema],
		["Full sessions", "session", aggregationMessageSchema],
		["Fast sessions", "fast", fastMessageSchema],
	] as const;
	const types = new WireTypes();
	const sections = protocols.flatMap(([title, scope, { options }]) => [
		`## ${title}`,
		table(
			["Kind", "Fields"],
			options.map((message: z.ZodObject) => types.describeMap(message, scope)),
		),
	]);

	const frames = Object.entries(FRAME).map(([name, type]) => [String(type), code(name)]);
	return paragraphs([
		...sections,
		"## Structures",
		table(["Type", "Kind", "Fields"], types.structureRows),
		"## Frame types",
		table(["Type", "Frame"], frames),
	]);
}
