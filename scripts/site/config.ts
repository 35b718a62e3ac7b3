/** The VitePress configuration. docs/index.md is the table of contents, so the sidebar follows its sections and links. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type DefaultTheme, defineConfig } from "vitepress";
import { slug } from "../markdown.ts";

const read = (page: string) => readFileSync(join(import.meta.dirname, "../../docs", page), "utf8");

const index = read("index.md");

/** These pages list further pages in a table, which nest below them. */
const OVERVIEWS = [
	"reference/job-keys.md",
	"reference/rpc.md",
	"reference/python.md",
	"reference/javascript.md",
];

function pagesBelow(overview: string): DefaultTheme.SidebarItem[] {
	const rows = read(overview).matchAll(/^\| \[([^\]]+)\]\((\w+\/.+?)\)/gm);
	return [...rows].map(([, text = "", page]) => ({ text, link: `/reference/${page}` }));
}

function linksIn(markdown: string): DefaultTheme.SidebarItem[] {
	return [...markdown.matchAll(/\[([^\]]+)\]\((\w[^)]*)\)/g)].map(([, text = "", page = ""]) => ({
		text,
		link: `/${page}`,
		...(OVERVIEWS.includes(page) && { items: pagesBelow(page), collapsed: true }),
	}));
}

/** A list item that starts with a bold label, such as a role, becomes a group. */
function itemsIn(section: string): DefaultTheme.SidebarItem[] {
	return section.split("\n").flatMap((line) => {
		const label = /^- \*\*(.+?):\*\*/.exec(line)?.[1];
		return label === undefined ? linksIn(line) : [{ text: label, items: linksIn(line) }];
	});
}

const sections = index
	.split(/^## /m)
	.slice(1)
	.map((section) => ({
		text: section.split("\n")[0]!,
		link: linksIn(section)[0]!.link!,
		items: itemsIn(section),
	}));

export default defineConfig({
	title: "Althing",
	description: "Peer-to-peer federated learning with secure aggregation and differential privacy",
	// Set this to serve the site below a path, such as /althing/.
	base: process.env.DOCS_BASE ?? "/",
	markdown: {
		// Pages are plain Markdown and must read as they do on a code host: no HTML, attributes or Vue expressions.
		html: false,
		attrs: false,
		anchor: { slugify: slug },
		config: ({ renderer }) => {
			const render = renderer.render.bind(renderer);
			renderer.render = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
		},
	},
	vite: { build: { chunkSizeWarningLimit: 2000 } },
	themeConfig: {
		search: { provider: "local" },
		nav: [
			...sections.map(({ text, link }) => ({ text, link })),
			{ text: "Security", link: "/security" },
			{ text: "Changelog", link: "/changelog" },
		],
		sidebar: sections.map(({ text, items }) => ({ text, items, collapsed: true })),
	},
});
