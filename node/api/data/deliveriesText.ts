/** Names consecutive deliveries in messages. */
export function deliveriesText({ first, last }: { readonly first: number; readonly last: number }): string {
	return first === last ? `delivery ${first}` : `deliveries ${first} to ${last}`;
}
