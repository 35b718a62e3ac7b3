/** Finds each library's license texts, and refuses licenses that the package may not include. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Permissive licenses, which ask for attribution only. */
const ALLOWED = new Set([
	"0BSD",
	"Apache-2.0",
	"Bitstream-Vera",
	"BlueOak-1.0.0",
	"BSD-2-Clause",
	"BSD-3-Clause",
	"CC0-1.0",
	"IJG",
	"ISC",
	"MIT",
	"MIT-0",
	"Zlib",
]);

/** A shorter file only points to a license. The shortest allowed ones, 0BSD and ISC, have over 600 characters. */
const MIN_LICENSE_LENGTH = 500;

/** Packages whose manifest has no SPDX expression. */
const STATED_ELSEWHERE: Readonly<Record<string, string>> = { "dejavu-fonts-ttf": "Bitstream-Vera" };

export const storedText = (name: string) => readText(join(import.meta.dirname, "texts", `${name}.txt`));

/** The standard terms, for a library that names its license but publishes no text on npm. */
export function standardText(
	license: "MIT" | "ISC" | "BSD-2-Clause" | "BSD-3-Clause",
	author: string,
): string {
	return `By ${author}, under the ${license} license. The npm package has no text, so the standard terms follow.\n\n${storedText(license)}`;
}

/** Texts for packages that have none. Review a package's repository before adding it. */
const SUPPLIED: Readonly<Record<string, () => string[]>> = {
	brotli: () => [standardText("MIT", "Devon Govett")],
	"cologne-phonetic": () => [standardText("MIT", "maxwellium")],
	dfa: () => [standardText("MIT", "Devon Govett")],
	"onnxruntime-common": () => [storedText("onnxruntime")],
	"onnxruntime-node": () => [storedText("onnxruntime")],
	saxes: () => [standardText("ISC", "Louis-Dominique Dubeau")],
};

export function readText(path: string): string {
	return readFileSync(path, "utf8").replaceAll("\r\n", "\n").trim();
}

/** Splits `A OR B` into its alternatives. An expression with inner parentheses gets none, and so is refused. */
function alternatives(license: string): string[] {
	const flat = license.replace(/^\((.*)\)$/, "$1");
	return /[()]/.test(flat) ? [] : flat.split(" OR ");
}

/**
 * @returns the library's SPDX expression
 * @throws Error unless the licenses of one of its alternatives are all allowed
 */
export function allowedLicense(name: string, declared: string | undefined): string {
	const license = STATED_ELSEWHERE[name] ?? declared ?? "no license";
	if (alternatives(license).some((all) => all.split(" AND ").every((one) => ALLOWED.has(one))))
		return license;
	throw new Error(
		`${name} declares ${license}, which is not allowed. Replace the library, or review the license and add it to scripts/package/licenses.ts.`,
	);
}

/**
 * Returns a package's license and notice files. If they lack the terms, it adds the README's license
 * section, a supplied text, or the Apache License, whose text names no copyright holder.
 * @throws Error if there is no text
 */
export function licenseTexts(name: string, license: string, folder: string): string[] {
	const files = existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : [];
	const read = (pattern: RegExp) =>
		files
			.filter((file) => file.isFile() && pattern.test(file.name))
			.map((file) => join(folder, file.name))
			.sort()
			.map(readText)
			.filter((text) => text !== "");
	const published = read(/^(licen[cs]e|copying)(?!.*\.[cm]?[jt]s$)/i);
	const texts = [
		published,
		read(/^readme/i).flatMap(
			(text) => /^(?:#+ *)?licen[cs]e.*\n[\s\S]*Permission is hereby granted[\s\S]*/im.exec(text) ?? [],
		),
		SUPPLIED[name]?.() ?? [],
		alternatives(license).includes("Apache-2.0")
			? [readText(join(import.meta.dirname, "../../LICENSE"))]
			: [],
	].find((found) => found.some((text) => text.length >= MIN_LICENSE_LENGTH));
	if (texts === undefined)
		throw new Error(
			`${name} has no license text in ${folder}. Install it, or supply the text in scripts/package/licenses.ts.`,
		);
	return [...new Set([...published, ...texts, ...read(/^(notice|third-?party-?notice)/i)])];
}
