/** What a program that was written for one version misses in another. */
import type { Surface } from "../../scripts/surface.ts";
import { type Schema, schemaLosses } from "./schemaLosses.ts";

/** One line for each thing of `before` that is gone, or narrower, in `now`. */
export function losses(before: Surface, now: Surface): string[] {
	return [
		...each(before.commands, now.commands, commandLosses),
		...each(before.files, now.files, (old, current, name) =>
			schemaLosses(old as Schema, current as Schema, name, "input"),
		),
		...each(before.methods, now.methods, (old, current, name) => [
			...old.roles
				.filter((role) => !current.roles.includes(role))
				.map((role) => `${name}: the role ${role} may no longer call it`),
			...schemaLosses(old.params as Schema, current.params as Schema, `${name} takes`, "input"),
			...schemaLosses(old.result as Schema, current.result as Schema, `${name} answers`, "output"),
		]),
		...each(before.documents, now.documents, (old, current, name) =>
			schemaLosses(old as Schema, current as Schema, name, "output"),
		),
		...each(before.exitCodes, now.exitCodes, (old, current, name) =>
			each(old, current, sameCode, `${name} exit `),
		),
		...each(before.errors, now.errors, sameCode, "error "),
		...findGone(before.names, now.names),
		...new Set([
			...findGone(before.sdkNames, now.sdkNames),
			...findGone(before.sdkSignatures, now.sdkSignatures),
		]),
	];
}

function findGone(before: readonly string[], now: readonly string[]): string[] {
	const current = new Set(now);
	return before.filter((name) => !current.has(name)).map((name) => `${name} is gone`);
}

function each<Value>(
	before: Readonly<Record<string, Value>>,
	now: Readonly<Record<string, Value>>,
	compare: (before: Value, now: Value, name: string) => readonly string[],
	what = "",
): string[] {
	return Object.entries(before).flatMap(([name, old]) => {
		const current = now[name];
		return current === undefined ? [`${what}${name} is gone`] : compare(old, current, `${what}${name}`);
	});
}

function sameCode(before: number, now: number, name: string): string[] {
	return before === now ? [] : [`${name} was ${before} and is ${now}`];
}

type Command = Surface["commands"][string];
type Option = Command["options"][string];

function commandLosses(before: Command, now: Command, name: string): string[] {
	const lost = before.aliases
		.filter((alias) => !now.aliases.includes(alias))
		.map((alias) => `alias ${alias}`);
	before.arguments.forEach(({ variadic }, index) => {
		if (now.arguments[index] === undefined) lost.push(`argument ${index + 1}`);
		else if (variadic && !now.arguments[index].variadic) lost.push(`several of argument ${index + 1}`);
	});
	now.arguments.forEach(({ required }, index) => {
		if (required && !before.arguments[index]?.required) lost.push(`calls without argument ${index + 1}`);
	});
	for (const [flag, option] of Object.entries(now.options)) {
		if (option.mandatory && !before.options[flag]?.mandatory) lost.push(`calls without ${flag}`);
	}
	return [
		...lost.map((what) => `${name}: no more ${what}`),
		...each(before.options, now.options, optionLosses, `${name} `),
	];
}

function optionLosses(before: Option, now: Option, name: string): string[] {
	const lost: string[] = [];
	if (before.value !== now.value && now.value !== "optional")
		lost.push(`its value was ${before.value}, is ${now.value}`);
	if (before.short !== undefined && before.short !== now.short) lost.push(`no more ${before.short}`);
	for (const choice of now.choices === undefined ? [] : (before.choices ?? ["any value"])) {
		if (!now.choices?.includes(choice)) lost.push(`no more ${choice}`);
	}
	return lost.map((what) => `${name}: ${what}`);
}
