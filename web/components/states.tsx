/** Placeholders and notices for data that is loading, empty, failed or forbidden. */
import type { ComponentChildren } from "preact";
import type { RpcError } from "../rpc/error.ts";
import { connection } from "../rpc/events.ts";
import type { Query } from "../rpc/hooks.ts";
import { type Tone, ToneIcon } from "./figures.tsx";

/** An empty state: says that there is nothing to show, and how to add something. */
export function Empty({ children }: { readonly children: ComponentChildren }) {
	return <div class="empty">{children}</div>;
}

/** A highlighted message that screen readers announce. */
export function Notice({ tone, children }: { readonly tone: Tone; readonly children: ComponentChildren }) {
	return (
		<div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
			<ToneIcon tone={tone} />
			<div>{children}</div>
		</div>
	);
}

/** Renders a message from the node, with text in backticks as code. */
export function Sentence(props: {
	readonly text: string;
	/** Renders the parts outside backticks. */
	readonly prose?: (part: string) => ComponentChildren;
}) {
	const { text, prose = (part) => part } = props;
	return (
		<>{text.split("`").map((part, at) => (at % 2 === 1 ? <code key={at}>{part}</code> : prose(part)))}</>
	);
}

/** Shows the node's warnings, each once. */
export function Warnings({ texts = [] }: { readonly texts: readonly string[] | undefined }) {
	return (
		<>
			{Array.from(new Set(texts), (text) => (
				<Notice key={text} tone="warning">
					<Sentence text={text} />
				</Notice>
			))}
		</>
	);
}

/** Shows an error's message and code, or nothing if there is no error. */
export function Failure({ error }: { readonly error: RpcError | undefined }) {
	if (error === undefined) return null;
	return (
		<Notice tone="bad">
			<Sentence text={error.message} /> <code class="muted">{error.code}</code>
		</Notice>
	);
}

/**
 * Shows a query's data, or its loading or error state. `children` is not a component and must not use hooks.
 */
export function Loaded<T>(props: {
	readonly query: Query<T>;
	readonly children: (data: T) => ComponentChildren;
}) {
	const { data, error, refetch } = props.query;
	if (data !== undefined) {
		return (
			<>
				{error && connection.value === "live" && (
					<Notice tone="warning">This may be out of date. {error.message}</Notice>
				)}
				{props.children(data)}
			</>
		);
	}
	if (error === undefined) {
		return (
			<div class="empty" aria-busy="true">
				Loading…
			</div>
		);
	}
	if (error.status === 403 || error.status === 404)
		return (
			<Empty>
				<Sentence text={error.message} />
			</Empty>
		);
	return (
		<div class="row">
			<Failure error={error} />
			<button type="button" onClick={refetch}>
				Try again
			</button>
		</div>
	);
}
