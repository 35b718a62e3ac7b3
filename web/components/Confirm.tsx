/** A button with a confirmation dialog. The native modal dialog traps the focus and restores it. */
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAction } from "../rpc/hooks.ts";
import { Failure } from "./states.tsx";

interface ConfirmProps {
	/** The verb shown on the button that opens the dialog and on the confirmation button. */
	readonly label: string;
	/** The text of the confirmation button, if it differs. */
	readonly verb?: string;
	/** The question that the dialog asks. */
	readonly title: string;
	readonly kind?: "primary" | "danger";
	readonly disabled?: boolean;
	readonly onOpen?: () => void;
	/** Receives the named fields among `children`. If it throws, the dialog stays open and shows the error. */
	readonly onConfirm: (fields: Readonly<Record<string, string>>) => unknown;
	/** An explanation of the action, and any form fields. */
	readonly children?: ComponentChildren;
}

export function Confirm(props: ConfirmProps) {
	const [isOpen, setIsOpen] = useState(false);
	// Live data may turn "Freeze" into "Unfreeze": an open dialog must not change its meaning.
	useLayoutEffect(() => setIsOpen(false), [props.label]);
	return (
		<>
			<button
				type="button"
				class={props.kind}
				disabled={props.disabled}
				aria-haspopup="dialog"
				onClick={() => {
					props.onOpen?.();
					setIsOpen(true);
				}}
			>
				{props.label}
			</button>
			{isOpen && <Dialog {...props} onClose={() => setIsOpen(false)} />}
		</>
	);
}

function Dialog(props: ConfirmProps & { readonly onClose: () => void }) {
	const dialog = useRef<HTMLDialogElement>(null);
	const titleId = useId();
	const action = useAction(props.onConfirm);
	useLayoutEffect(() => dialog.current?.showModal(), []);
	// In a long form, the error appears below the visible part.
	useLayoutEffect(() => {
		if (action.error) dialog.current?.scrollTo(0, dialog.current.scrollHeight);
	}, [action.error]);
	async function submit(event: Event & { readonly currentTarget: HTMLFormElement }): Promise<void> {
		event.preventDefault();
		const fields = [...new FormData(event.currentTarget)].map(([name, value]) => [name, String(value)]);
		if (await action.run(Object.fromEntries(fields))) dialog.current?.close();
	}
	return (
		<dialog ref={dialog} aria-labelledby={titleId} onClose={props.onClose}>
			<form class="stack" onSubmit={submit}>
				<h2 id={titleId}>{props.title}</h2>
				{props.children}
				<Failure error={action.error} />
				<div class="row end">
					<button type="button" onClick={() => dialog.current?.close()}>
						Cancel
					</button>
					<button type="submit" class={props.kind ?? "primary"} aria-disabled={action.isBusy}>
						{props.verb ?? props.label}
					</button>
				</div>
			</form>
		</dialog>
	);
}
