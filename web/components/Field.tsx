/** A labeled form field. */
import { type ComponentChildren, cloneElement, type VNode } from "preact";
import { useId } from "preact/hooks";

/** Associates a label, and a hint or an error, with one `input`, `select` or `textarea`. */
export function Field(props: {
	readonly label: string;
	readonly hint?: ComponentChildren;
	readonly error?: string | undefined;
	readonly children: VNode;
}) {
	const id = useId();
	const { label, hint, error, children } = props;
	return (
		<div class="field">
			<label for={id}>{label}</label>
			{cloneElement(children, { id, "aria-describedby": `${id}-note`, "aria-invalid": error !== undefined })}
			<small id={`${id}-note`} class={error === undefined ? "muted" : "invalid"} aria-live="polite">
				{error ?? hint}
			</small>
		</div>
	);
}
