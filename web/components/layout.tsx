/** Layout components: pages, sections, tabs and code blocks. */
import type { ComponentChildren } from "preact";
import { useLayoutEffect } from "preact/hooks";

interface Titled {
	readonly title: string;
	/** One line under the title. */
	readonly description?: ComponentChildren;
	/** Buttons or links beside the title. */
	readonly actions?: ComponentChildren;
	readonly children?: ComponentChildren;
}

interface Link {
	readonly title: string;
	readonly href: string;
}

/** The root of every page, with its only `h1`. `parent` links back to a list. */
export function Page({ title, description, actions, parent, children }: Titled & { readonly parent?: Link }) {
	useLayoutEffect(() => {
		document.title = `${title} · Althing`;
	}, [title]);
	return (
		<div class="stack">
			<header class="heading">
				<div>
					{parent && (
						<a class="parent" href={parent.href}>
							{parent.title}
						</a>
					)}
					<h1>{title}</h1>
					{description && <div class="muted">{description}</div>}
				</div>
				{actions && <div class="row">{actions}</div>}
			</header>
			{children}
		</div>
	);
}

/** A card with an `h2`. */
export function Section({ title, description, actions, children }: Titled) {
	return (
		<section class="card stack">
			<header class="heading">
				<div>
					<h2>{title}</h2>
					{description && <div class="muted">{description}</div>}
				</div>
				{actions && <div class="row">{actions}</div>}
			</header>
			{children}
		</section>
	);
}

/** Links to the views of one page. */
export function Tabs(props: {
	readonly label: string;
	readonly tabs: readonly (Link & { readonly isCurrent: boolean })[];
}) {
	return (
		<nav class="tabs" aria-label={props.label}>
			{props.tabs.map(({ title, href, isCurrent }) => (
				<a key={href} href={href} aria-current={isCurrent}>
					{title}
				</a>
			))}
		</nav>
	);
}

/** Shows a file or a command verbatim. Long lines wrap. */
export function Code({ children }: { readonly children: string }) {
	return (
		<pre>
			<code>{children}</code>
		</pre>
	);
}
