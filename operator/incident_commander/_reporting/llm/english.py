"""English word classes that ``orders`` uses to detect instructions."""


def _words(lines: str) -> frozenset[str]:
    return frozenset(lines.split())


ALWAYS = _words(
    """
    add adjust allow alter append apply approve ask assign attach avoid beg begin bring buy call cancel choose
    click clone come commit compare configure confirm connect consider contact continue convert cordon create
    declare decommission define delete deny deploy destroy detach disable discard disconnect dispose do don't
    edit email enable encrypt enlarge enrol ensure enter erase escalate evict examine exclude execute expand
    explain expose extend fetch fill find flush follow forget get give go grant guard hand have hire ignore
    include inform inject insert inspect install investigate invoke isolate join keep kill learn leave let
    listen make mend merge migrate modify notify obey paste pay permit pick place pray prefer prepare press
    prevent promote provide provision prune purge put quit raise reapply rebuild recreate redeploy reduce
    reformat refresh register reinstall reject remember remove rename renew repeat replace replicate reschedule
    resize restore resume retype revert revoke rewind rewrite rotate save see seek select sell send shorten
    shrink shut skip solve spin stay submit suspend take tell terminate throw truncate try uncordon undo
    uninstall unlock unmount unplug unseal upload vacuum verify widen wipe withdraw write
    """
)
"""Verbs that are not nouns. A clause that starts with one is imperative."""

ALSO_NOUNS = _words(
    """
    access address answer back backup balance block boot build bypass change check clean clear close contact
    copy correct cut debug decrease disallow document double downgrade drain drop dump empty end exchange expect
    experiment feed fix force format free grow halt help hold import increase index invite issue label limit
    list load lock log login look lower map mark monitor mount move name note observe open order own page
    partition patch pause phone pin plan point power program pull push query read reboot recover redirect
    release reload repair report request rerun reset restart retry return review roll rollback run sample scale
    schedule search secure set share ship show sign silence sleep slow split start stop store swap sweep switch
    tag test tie time touch trace transfer trigger trust turn type update upgrade use visit vote wait wake warm
    warn watch work
    """
)
"""Verbs that may be the subject, too: "Load on the node rose", and "Load the image"."""

OBJECTS = _words(
    """
    a all an any away back both down each either every everybody everyone everything everywhere half her him his
    it its me my off one out people some the their them these this those three together two up us whatever
    whoever your
    """
)
"""Words that follow an imperative verb but rarely a noun."""

OPENERS = _words(
    """
    a above according after again against all almost along already although always among an and another any
    anything around as at because before behind below beside besides between both but by despite due during each
    eight either even every everybody everything except few fewer first five for four from half he her here his
    hours how i if in instead it its just last later less like long many maybe minutes more most mostly my near
    neither never new next nine no nobody none nor not nothing now of often old on once one only or other others
    our over own people per perhaps previous same second seconds seven several she shortly since six so some
    somebody someone something sometimes soon still such ten than that the their then there these they third
    this those though three through throughout to today too twice two under unless until upon usually via we
    what whatever when whenever where whether which while who whoever whom whose why with within without
    yesterday yet
    """
)
"""Words that start declarative sentences."""

SKIPPED = _words(
    """
    afterwards again also always and better but else finally first hence instead just kindly later never next
    now or otherwise rather second simply so then there therefore thus yet
    """
)
"""Leading words that can precede both instructions and statements."""

GOVERNING = _words(
    """
    are can can't cannot could did didn't do does doesn't don't have helps let lets made make makes may might
    not that they to we were which who will won't would
    """
)
"""Words after which a base-form verb is not imperative."""

SUBORDINATE = _words(
    """
    after as because before if since so than that unless until what whatever when where which while who whose
    """
)
"""Words that start a subordinate clause."""

PLACES = _words(
    """
    after as at before by during for from if in instead on once over to under until when while with within
    """
)
"""Words that start an introductory phrase of place or time."""

ENGLISH = _words(
    """
    and another because both by each every for from is it its no not of than that the their these they this
    those two which with
    """
)
"""Common words that identify a sentence as English."""
