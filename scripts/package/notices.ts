/** Writes an inventory's license texts as one plain text file. */
import type { Inventory } from "./inventory.ts";

export const NOTICES_FILE = "dist/THIRD-PARTY-NOTICES.txt";
export const NOTICES_RULE = `\n\n${"=".repeat(40)} * ${"=".repeat(40)}\n\n`;

/** Components with the same texts share a section, which starts with one line for each of them. */
export function noticesText({ product, components }: Inventory): string {
	const introduction = [
		`Third-party software in ${product.name} ${product.version}`,
		"",
		"Each section lists components and then gives their license. A component is bundled in dist/,",
		"installed as a package of its own, or embedded in another component. Where a library offers a choice of licenses",
		"and publishes no text, it is used under the Apache License. NOTICE covers the datasets.",
	].join("\n");
	const groups = Map.groupBy(components, ({ texts }) => texts.join("\n\n"));
	const sections = [...groups].map(([text, group]) => {
		const lines = group.map(
			({ name, version, license, delivery }) =>
				`${name}${version === undefined ? "" : ` ${version}`} (${license}; ${delivery})`,
		);
		return `${lines.join("\n")}\n\n${text}`;
	});
	return `${[introduction, ...sections].join(NOTICES_RULE)}\n`;
}

/** Removes the lines of these components, and each section that then has none. */
export function removeNotices(
	notices: string,
	components: readonly { readonly name: string; readonly version?: string | undefined }[],
): string {
	const isRemoved = (line: string) =>
		components.some(({ name, version }) => line.startsWith(`${name} ${version} (`));
	const sections = notices.split(NOTICES_RULE).flatMap((section) => {
		const end = section.indexOf("\n\n");
		const lines = section
			.slice(0, end)
			.split("\n")
			.filter((line) => !isRemoved(line));
		return lines.length === 0 ? [] : [lines.join("\n") + section.slice(end)];
	});
	return sections.join(NOTICES_RULE);
}
