# Coefficients show organizations' names, and the node's answer has their peer ids. Both select a coefficient.

# Marks a vector or matrix whose names include a level of site(). sites: the names by peer id.
by_site <- function(values, sites) {
  labels <- c(names(values), unlist(dimnames(values)))
  if (!any(grepl("site()", labels, fixed = TRUE))) return(values)
  as_terms(values, sites)
}

as_terms <- function(values, sites) {
  values <- plain_terms(values)
  structure(values, sites = sites, class = c("althing_terms", class(values)))
}

plain_terms <- function(values) {
  if (inherits(values, "althing_terms")) structure(unclass(values), sites = NULL) else values
}

# Calls `[`, `[[` or their assignments with names for peer ids. call: the method's own call, which shows its empty subscripts.
subscripted <- function(operator, x, call, element) {
  subscripts <- as.list(call)[-(1:2)]
  for (at in seq_along(subscripts)) {
    if (!identical(subscripts[[at]], quote(expr = ))) subscripts[at] <- list(named_sites(element(at), attr(x, "sites")))
  }
  do.call(operator, c(list(plain_terms(x)), subscripts))
}

#' @export
`[.althing_terms` <- function(x, ...) {
  part <- subscripted(`[`, x, match.call(), function(at) ...elt(at))
  # diag() takes a matrix's cells by position, and names them afterward.
  if (is.matrix(x) && ...length() == 1) as_terms(part, attr(x, "sites")) else by_site(part, attr(x, "sites"))
}

#' @export
`[[.althing_terms` <- function(x, ...) subscripted(`[[`, x, match.call(), function(at) ...elt(at))

#' @export
`[<-.althing_terms` <- function(x, ..., value) {
  as_terms(subscripted(`[<-`, x, match.call(), function(at) if (at > ...length()) value else ...elt(at)), attr(x, "sites"))
}

#' @export
`[[<-.althing_terms` <- function(x, ..., value) {
  as_terms(subscripted(`[[<-`, x, match.call(), function(at) if (at > ...length()) value else ...elt(at)), attr(x, "sites"))
}

#' @export
print.althing_terms <- function(x, ...) {
  print(plain_terms(x), ...)
  invisible(x)
}

#' @export
all.equal.althing_terms <- function(target, current, ...) all.equal(plain_terms(target), plain_terms(current), ...)
