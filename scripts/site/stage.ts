/**
 * Copies the manual into a folder that VitePress can build. The manual also links to SECURITY.md, CHANGELOG.md and
 * files under configs/, so these become pages too, and every link is rewritten to its address on the site.
 */
import { globSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, extname, join, relative, sep } from "node:path";
import { deadLinks, mapLinks, resolveLink } from "../markdown.ts";

const TOP_LEVEL_PAGES = ["SECURITY.md", "CHANGELOG.md"];
const LANGUAGES: Readonly<Record<string, string>> = {
	".json": "json",
	".py": "python",
	".service": "ini",
	".yaml": "yaml",
};

/** Returns the location on the site of a file in the repository, or undefined if the site has none for it. */
function siteLocation(file: string): string | undefined {
	if (file.startsWith("docs/")) return file.slice("docs/".length);
	if (TOP_LEVEL_PAGES.includes(file)) return file.toLowerCase();
	// With its own extension, VitePress would treat the page as a download.
	if (/^configs(\/|$)/.test(file)) return `${file.replaceAll(".", "-")}.md`;
	return undefined;
}

/** Returns a page that shows a file under configs/, or lists a folder. */
function configPage(root: string, file: string): string {
	const path = join(root, file);
	const body = statSync(path).isDirectory()
		? readdirSync(path)
				.map((name) => `- [${name}](${relative(dirname(path), join(path, name))})`)
				.join("\n")
		: `\`\`\`\`${LANGUAGES[extname(file)] ?? "text"}\n${readFileSync(path, "utf8")}\`\`\`\``;
	return `---\nsearch: false\n---\n\n# ${file}\n\n${body}\n`;
}

/** @throws Error listing every link that is dead, or that leads to a file that the site does not have */
export function stage(root: string, target: string): void {
	const posix = (path: string) => path.replaceAll(sep, "/");
	const problems: string[] = [];
	// Linked files are added to the set while it is iterated.
	const files = new Set([...globSync("docs/**/*.md", { cwd: root }).map(posix), ...TOP_LEVEL_PAGES]);

	const withSiteLinks = (file: string, markdown: string) =>
		mapLinks(markdown, (link) => {
			const { path, anchor } = resolveLink(join(root, file), link);
			const linked = posix(relative(root, path));
			const location = siteLocation(linked);
			if (statSync(path, { throwIfNoEntry: false }) === undefined) return link;
			if (location === undefined) problems.push(`${file}: ${link} is not part of the manual`);
			else files.add(linked);
			return `/${location}${anchor === undefined ? "" : `#${anchor}`}`;
		});

	const contentsOf = (file: string): string | Buffer => {
		const path = join(root, file);
		if (file.startsWith("configs")) return withSiteLinks(file, configPage(root, file));
		if (extname(file) !== ".md") return readFileSync(path);
		problems.push(...deadLinks(path).map((link) => `${file}: ${link} is a dead link`));
		return withSiteLinks(file, readFileSync(path, "utf8").replace(/^<!--.*-->$/gm, ""));
	};

	for (const file of files) {
		const path = join(target, siteLocation(file)!);
		mkdirSync(dirname(path), { recursive: true });
		writeFileSync(path, contentsOf(file));
	}
	if (problems.length > 0) throw new Error(`Fix these links:\n${problems.join("\n")}`);
}
